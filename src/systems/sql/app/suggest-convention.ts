/** Proposes a `lock.convention` from the statements of a program. It is only ever printed. */
import { guessRoles } from '../conventions/column-roles.ts';

const update =
  /\bupdate (?:only )?(?:\w+\.)?(\w+)(?: (?:as )?\w+)? set (.*?)(?: (?:from|where) (.*))?$/;
const insert = /\binsert (?:ignore )?into (?:\w+\.)?(\w+) ?\(([^)]*)\)/;

interface Guess {
  readonly table: string;
  readonly columns: Readonly<Record<string, string>>;
}

/** @param statements normalized @returns the value of `lock.convention`, on one line of YAML */
export function suggestConvention(statements: readonly string[]): string | undefined {
  const [best] = [...new Set(statements)]
    .flatMap(guessesOf)
    .filter(({ columns }) => columns['owner'] ?? columns['expiry'] ?? columns['acquired'])
    .sort((a, b) => Object.keys(b.columns).length - Object.keys(a.columns).length);
  if (best === undefined) return undefined;
  const { table, columns } = best;
  const list = Object.entries(columns).map(([role, column]) => `${role}: ${column}`);
  const hasStatus = columns['held']?.startsWith('stat') === true;
  const hasStart = (columns['heartbeat'] ?? columns['acquired']) !== undefined;
  return `{ ${[
    `table: ${table}`,
    `columns: { ${list.join(', ')} }`,
    ...(hasStatus ? ['values: { held: VALUE, free: VALUE }'] : []),
    ...(hasStart && columns['expiry'] === undefined ? ['lease: DURATION'] : []),
  ].join(', ')} }`;
}

/** Unlike `owner_id` or `reserved_by`, these name no customer. */
const workerColumn =
  /^(?:(?:locked|claimed|leased|picked)_?by|(?:lock|lease|claim)_?(?:owner|holder)|worker(?:_?(?:id|name))?$)/;

/** The same, but only for an update that stores both a worker and a time. Such a claim can lapse. */
export function suggestClaim(statements: readonly string[]): string | undefined {
  const isClaim = ({ columns }: Guess): boolean =>
    workerColumn.test(columns['owner'] ?? '') &&
    (columns['expiry'] ?? columns['heartbeat'] ?? columns['acquired']) !== undefined;
  return suggestConvention(
    statements.filter((one) => /\bupdate\b/i.test(one) && guessesOf(one).some(isClaim)),
  );
}

function guessesOf(sql: string): readonly Guess[] {
  const statement = sql.toLowerCase().replace(/["`]/g, '');
  const compared = (text: string): string[] =>
    [...text.matchAll(/(\w+) ?=/g)].map(([, name = '']) => name);
  const [, updated, assigned = '', condition = ''] = update.exec(statement) ?? [];
  const [, inserted, listed = ''] = insert.exec(statement) ?? [];
  const names = listed.split(/ ?, ?/).map((name) => name.trim());
  return [
    ...(updated === undefined ? [] : [guess(updated, compared(assigned), compared(condition))]),
    ...(inserted === undefined ? [] : [guess(inserted, names, names)]),
  ];
}

function guess(table: string, written: readonly string[], keys: readonly string[]): Guess {
  const found = guessRoles(written);
  const others = keys.filter((key) => ![...found.values()].includes(key));
  const name = others.find((key) => /^(?:id|name|key)$/.test(key)) ?? others[0] ?? 'id';
  return { table, columns: { name, ...Object.fromEntries(found) } };
}
