/** The check of `run` and `test` before the user's code writes to a server that fencepost did not start. */
import { requireCleanJournals } from '../../chaos/dirty-journals.ts';
import { amount } from '../../base/domain/amount.ts';
import { GuardRefused } from '../../base/domain/errors.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import { displayEndpoint, displayTarget, type Target } from '../../base/domain/target.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';
import { otherDatabases, type DatabaseContents } from '../../chaos/services/server-contents.ts';
import { looksLikeProduction, manyRecords } from '../../base/domain/real-use.ts';
import type { DirectConnection } from '../../chaos/services/services.ts';
import { parseStoredTarget, systemOf } from '../../systems/registry.ts';
import type { Io } from '../io.ts';
import type { TargetOptions } from '../target-options.ts';
import { usage } from './lab-options.ts';
import type { ChaosOptions } from './options.ts';
import { refuseProduction } from './production.ts';
import { loadFeature } from '../../base/domain/feature.ts';

export interface WrittenServer {
  /** Its name in `--allow-writes`. */
  readonly name: string;
  /** The test needs `--allow-writes` even if it is empty. */
  readonly requiresConsent: boolean;
  /** Absent if it has no data that fencepost can count, like an HTTP server. */
  readonly store?: CountedStore | undefined;
}

export interface CountedStore {
  readonly target: Target;
  /** Without credentials. */
  readonly address: string;
  /** The name of the context that selected it. */
  readonly context?: string | undefined;
  /** The choice of this server has applied the rules of a production context. */
  readonly isContextChecked?: boolean;
  /** A dry run starts a custom worker. */
  readonly isUsedInDryRun?: boolean;
  readonly open: () => Promise<Pick<DirectConnection, 'readContents' | 'close'>>;
}

export interface PlannedWrites {
  readonly servers: readonly WrittenServer[];
  /** Temporary servers, which `--allow-writes` may also name. */
  readonly otherNames: readonly string[];
}

type Options = TargetOptions & Pick<ChaosOptions, 'allowWrites' | 'dryRun'>;

/** The lock service as a store whose records are counted. */
export function lockStore(target: Target, context: string | undefined): CountedStore {
  const { app, title } = systemOf(target.kind);
  return {
    target,
    address: displayTarget(target),
    context,
    isContextChecked: true,
    open: async () =>
      (await loadFeature(app, `count the records of ${title}`)).openLock(target, undefined, 'user'),
  };
}

interface CountedDatabase extends DatabaseContents {
  readonly name: string;
  readonly store: CountedStore;
}

/**
 * Only reads.
 * @throws {UsageError} `unknown-dependency`, `writes-not-allowed`, `chaos-not-allowed`
 * @throws {UndoFailed} an earlier run left changes on a server
 * @throws {GuardRefused} `foreign-data`
 * @throws {TargetError | PermissionError} a server is unreachable, or refuses the login
 */
export async function checkWrites(request: PlannedWrites, options: Options, io: Io): Promise<void> {
  const { allowWrites = [], dryRun = false } = options;
  requireKnownNames(request, allowWrites);
  const stores = request.servers.flatMap(({ name, store }) => (store ? { name, store } : []));
  for (const { store } of stores.filter((one) => one.store.isContextChecked !== true))
    await refuseProduction({ target: store.target, context: undefined }, options, io);
  const databases: CountedDatabase[] = [];
  for (const { name, store } of stores.filter((one) => !dryRun || one.store.isUsedInDryRun)) {
    // A server that an earlier run left down calls for `heal`, and is not merely unreachable.
    await requireCleanJournals(io.env, parseStoredTarget, { target: store.target });
    databases.push(...(await readContents(store)).map((one) => ({ ...one, name, store })));
  }
  const allowed = new Set(databases.filter((one) => isAllowed(one, allowWrites)).map(placeOf));
  const refused = databases
    .filter((one) => isInUse(one) && !allowed.has(placeOf(one)))
    .filter(
      (one, index, all) => all.findIndex((other) => placeOf(other) === placeOf(one)) === index,
    );
  const unnamed = request.servers
    .filter(({ requiresConsent }) => requiresConsent && !dryRun)
    .flatMap(({ name }) => {
      const selected = databases.find((one) => one.name === name && one.isSelected);
      if (selected === undefined) return isNamed(name, allowWrites) ? [] : { name, word: name };
      const isConsented = allowWrites.includes(name) || isAllowed(selected, allowWrites);
      return isConsented ? [] : { name, word: wordFor(selected) };
    });
  const words = new Set([...unnamed.map(({ word }) => word), ...refused.map(wordFor)]);
  const flag = `--allow-writes ${shellQuote([...words].join(','))}`;
  if (refused.length > 0) throw foreignData(refused, flag);
  if (unnamed.length === 0) return;
  const names = unnamed.map(({ name }) => name);
  throw usage(
    'writes-not-allowed',
    `the test would write to your own server: ${names.join(', ')}`,
    `If its data may be changed or deleted, add ${flag}. To use a temporary server, ${names.includes(lockChannel) ? 'use --lab' : 'remove "url"'}.`,
  );
}

function foreignData(refused: readonly CountedDatabase[], flag: string): GuardRefused {
  const safer = refused.every(({ isSelected }) => isSelected)
    ? 'Use a temporary server, or an account that can write only test data.'
    : 'Use an account that cannot write outside the database of its URL, or a temporary server.';
  return new GuardRefused(
    `refusing to write where others may have data: ${refused.map(contentsText).join(', and ')}; nothing was changed`,
    { code: 'foreign-data', hint: `${safer} If this data may be changed or deleted, add ${flag}.` },
  );
}

function requireKnownNames(
  { servers, otherNames }: PlannedWrites,
  allowWrites: readonly string[],
): void {
  const names = [...new Set([...servers.map(({ name }) => name), ...otherNames])];
  const unknown = allowWrites.find((word) => !names.includes(serverNameOf(word)));
  if (unknown === undefined) return;
  throw usage(
    'unknown-dependency',
    `--allow-writes: there is no server "${serverNameOf(unknown)}"`,
    `The names are: ${names.join(', ') || 'none'}.`,
  );
}

/** @param word a value of `--allow-writes`: `NAME` or `NAME/DATABASE` */
export function serverNameOf(word: string): string {
  return word.replace(/\/.*/s, '');
}

/** Whether `--allow-writes` has this server, with or without a database. */
export function isNamed(name: string, allowWrites: readonly string[] = []): boolean {
  return allowWrites.some((word) => serverNameOf(word) === name);
}

async function readContents({ open }: CountedStore): Promise<readonly DatabaseContents[]> {
  const connection = await open();
  try {
    return await connection.readContents();
  } finally {
    await connection.close();
  }
}

/** Two names of a test can stand for one database. */
function placeOf({ store, database }: CountedDatabase): string {
  return JSON.stringify([store.target.endpoints, database]);
}

function isInUse(one: CountedDatabase): boolean {
  return (
    one.count > 0 || one.gap !== undefined || (one.isSelected && productionName(one) !== undefined)
  );
}

/** A URL can change after the flag was written, so a word that does not name the database covers less. */
function isAllowed(one: CountedDatabase, allowWrites: readonly string[]): boolean {
  if (allowWrites.includes(wordFor(one))) return true;
  if (productionName(one) !== undefined) return false;
  const isSmall = one.count <= manyRecords && one.gap === undefined;
  return (
    allowWrites.includes(`${one.name}/${otherDatabases}`) ||
    (one.isSelected && isSmall && allowWrites.includes(one.name))
  );
}

/** Such as `db/shop`, or `db/shop@db.prod`. A server without databases is named by its address. */
function wordFor(one: CountedDatabase): string {
  const database = one.database || displayEndpoint(one.store.target.endpoints[0]);
  const production = productionName(one) ?? '';
  return `${one.name}/${database}${database.includes(production) ? '' : `@${production}`}`;
}

function productionName({ store, database, isSelected }: CountedDatabase): string | undefined {
  const { endpoints, path } = store.target;
  const hosts = endpoints.map(({ host }) => host);
  return [...hosts, database, isSelected ? path : '', store.context ?? ''].find(
    looksLikeProduction,
  );
}

function contentsText(one: CountedDatabase): string {
  const { store, database, isSelected, unit, count, isLowerBound, gap } = one;
  const part = database === otherDatabases ? 'the rest' : `database "${database}"`;
  const place = isSelected ? store.address : `${part} of the server of "${one.name}"`;
  const isPartial = isLowerBound === true || gap !== undefined;
  const size =
    gap !== undefined && count === 0
      ? `an unknown number of ${unit}s`
      : `${isPartial ? 'at least ' : ''}${amount(count, unit)}`;
  const production = productionName(one);
  const reasons = [
    ...(isSelected ? [] : ['the account can write there']),
    ...(production === undefined ? [] : [`"${production}" looks like a production name`]),
    ...(gap === undefined ? [] : [`it could not be counted: ${gap}`]),
  ];
  return `${place} has ${size}${reasons.length === 0 ? '' : ` (${reasons.join('; ')})`}`;
}
