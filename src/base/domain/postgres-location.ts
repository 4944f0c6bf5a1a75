/** The options of a PostgreSQL URL that say where data lives. Each one is obeyed or refused. */
import { plainOptionName } from './client-options.ts';
import { UsageError } from './errors.ts';
import { stringToText } from './text.ts';

/** `schema` of Prisma, `currentSchema` of JDBC, `search_path` of Go's drivers, `schema_search_path` of Rails. */
export const searchPathOption = /schema$|searchpath\]?$|^schemaorder$/;
const databaseOption = /^(?:db|database)(?:name)?$/;
/** Each selects a server in some driver, and our client library ignores it. */
const ignoredServerOption =
  /^(?:hostaddr|hostname|servername|portnumber|service(?:file)?|(?:unix)?sock(?:et)?(?:path|factory(?:arg)?)?|cloudsqlinstance)$/;
/** In libpq's `options`, where a backslash escapes the next character. */
const searchPathSwitch = /(?:^|\s)(?:-c\s*|--)search[_-]path=((?:\\.|[^\s\\])*)/gi;

/** @throws {UsageError} `bad-resource` if an option selects another database or server than the URL */
export function checkLocation(url: URL): void {
  searchPathOf(url);
  for (const [name, value] of url.searchParams) {
    const plain = plainOptionName(name);
    if (databaseOption.test(plain) && url.pathname !== `/${encodeURIComponent(value)}`)
      throw unsupported(name, 'Name the database in the path: postgres://USER@HOST:PORT/DATABASE.');
    if (ignoredServerOption.test(plain)) throw unsupported(name, serverHint);
  }
}

const serverHint = 'Name the server before the path: postgres://USER@HOST:PORT/DATABASE.';

/**
 * Clients obey `host` and `port`, but guards, notices and proxies use the address before the path.
 * @throws {UsageError} `bad-resource`
 */
export function checkServerOptions(url: URL, { isProxied }: { readonly isProxied: boolean }): void {
  const address = { host: url.hostname.replace(/^\[|\]$/g, ''), port: url.port || '5432' };
  for (const [name, own] of Object.entries(address)) {
    // A program would bypass its proxy, even if the option repeats the address.
    const isAllowed = (value: string): boolean =>
      !isProxied && (value === own || value.startsWith('/'));
    if (!url.searchParams.getAll(name).every(isAllowed)) throw unsupported(name, serverHint);
  }
}

function unsupported(option: string, hint: string): UsageError {
  const message = `the option "${stringToText(option)}" of a PostgreSQL URL is not supported; nothing was changed`;
  return new UsageError(message, { code: 'bad-resource', hint });
}

/**
 * The `search_path` that the URL asks for, in any spelling.
 * @throws {UsageError} `bad-resource` if two options disagree
 */
export function searchPathOf(url: URL): string | undefined {
  const paths = [...url.searchParams].flatMap(([name, value]) => {
    if (name === 'options') return pathInOptions(value) ?? [];
    if (value === '' || !searchPathOption.test(plainOptionName(name))) return [];
    // Prisma takes one exact name. The other drivers take a list in the syntax of SQL.
    return name === 'schema' ? `"${value.replaceAll('"', '""')}"` : value;
  });
  const [first] = paths;
  const other = paths.find((path) => !isSameSearchPath(path, first ?? ''));
  if (other === undefined) return first;
  throw new UsageError(
    `a PostgreSQL URL selects both the schema ${stringToText(first ?? '')} and ${stringToText(other)}; nothing was changed`,
    { code: 'bad-resource', hint: 'Remove one of the two options.' },
  );
}

function pathInOptions(options: string): string | undefined {
  return [...options.matchAll(searchPathSwitch)].at(-1)?.[1]?.replaceAll(/\\(.)/g, '$1');
}

export function isSameSearchPath(a: string, b: string): boolean {
  return JSON.stringify(schemasIn(a)) === JSON.stringify(schemasIn(b));
}

function schemasIn(searchPath: string): readonly string[] {
  return [...searchPath.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g)].map(
    ([word, quoted]) => quoted?.replaceAll('""', '"') ?? word.toLowerCase(),
  );
}

/** Adds libpq's spelling of the search path, which every driver passes to the server. */
export function withSearchPath(url: URL): URL {
  const path = searchPathOf(url);
  const options = url.searchParams.getAll('options').at(-1) ?? '';
  if (path === undefined || pathInOptions(options) !== undefined) return withoutDriverSchema(url);
  const all = `${options} -c search_path=${path.replaceAll(/[\s\\]/g, '\\$&')}`.trimStart();
  const copy = withoutOptions(withoutDriverSchema(url), (name) => name === 'options');
  copy.search += `${copy.search === '' ? '' : '&'}options=${encodeURIComponent(all)}`;
  return copy;
}

/** Removes the spellings that libpq rejects. Prisma's stays, because Prisma uses `public` without it. */
export function withoutDriverSchema(url: URL): URL {
  return withoutOptions(url, (name, value) =>
    name === 'schema' ? value === 'public' : searchPathOption.test(plainOptionName(name)),
  );
}

/** Edits the query as text: URLSearchParams writes a space as `+`, which libpq does not decode. */
export function withoutOptions(url: URL, isRemoved: (name: string, value: string) => boolean): URL {
  const search = url.search
    .slice(1)
    .split('&')
    .filter((option) => ![...new URLSearchParams(option)].some((pair) => isRemoved(...pair)))
    .join('&');
  return Object.assign(new URL(url), { search });
}
