/** The check of `run` and `test` before the user's code writes to a server that fencepost did not start. */
import { requireCleanJournals } from '../../chaos/dirty-journals.ts';
import { amount, countWord } from '../../base/domain/amount.ts';
import { GuardRefused } from '../../base/domain/errors.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import { displayTarget, type Target } from '../../base/domain/target.ts';
import { printable, shellQuote } from '../../base/platform/terminal/escape.ts';
import {
  otherDatabases,
  type DatabaseContents,
  type Writers,
} from '../../chaos/services/server-contents.ts';
import { looksLikeProduction, manyRecords } from '../../base/domain/real-use.ts';
import type { DirectConnection } from '../../chaos/services/services.ts';
import { parseTarget, systemOf } from '../../systems/registry.ts';
import type { Io } from '../io.ts';
import type { TargetOptions } from '../target-options.ts';
import { usage } from './lab-options.ts';
import type { ChaosOptions } from './options.ts';
import { overridesOf } from './permission.ts';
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
  /** Values of `--allow-writes` that follow from the consent for a dependency on this server. */
  readonly alsoAllowed?: readonly string[];
  /** A dry run starts a custom worker. */
  readonly isUsedInDryRun?: boolean;
  readonly writers: Writers;
  readonly open: () => Promise<Pick<DirectConnection, 'readContents' | 'close'>>;
}

export interface PlannedWrites {
  readonly servers: readonly WrittenServer[];
  /** Temporary servers, which `--allow-writes` may also name. */
  readonly otherNames: readonly string[];
}

type Options = TargetOptions & Pick<ChaosOptions, 'allowWrites' | 'override' | 'dryRun'>;

/** The lock service as a store whose records are counted. */
export function lockStore(
  target: Target,
  context: string | undefined,
): Omit<CountedStore, 'writers'> {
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
  requireConsent(request, options);
  const stores = request.servers.flatMap(({ name, store }) => (store ? { name, store } : []));
  for (const { store } of stores.filter((one) => one.store.isContextChecked !== true))
    await refuseProduction({ target: store.target, context: undefined }, options, io);
  const counted = stores.filter(({ store }) => options.dryRun !== true || store.isUsedInDryRun);
  const databases: CountedDatabase[] = [];
  for (const { name, store } of counted) {
    // A server that an earlier run left down calls for `heal`, and is not merely unreachable.
    await requireCleanJournals(io.env, parseTarget, { target: store.target });
    databases.push(...(await readContents(store)).map((one) => ({ ...one, name, store })));
  }
  const allowed = new Set(databases.filter((one) => isAllowed(one, options)).map(placeOf));
  const doubtful = databases
    .map((one) => ({ ...one, reasons: reasonsToRefuse(one, options) }))
    .filter(({ reasons }) => reasons.length > 0);
  const refused = doubtful.filter((one) => !allowed.has(placeOf(one)));
  if (refused.length > 0) throw refusal(refused);
  for (const one of doubtful) {
    const text = `${contentsText(one)} (${one.reasons.join('; ')}), and --allow-writes allows the run to change or delete that data`;
    io.err(`fencepost: warning: ${printable(text)}\n`);
  }
}

function requireConsent(
  { servers, otherNames }: PlannedWrites,
  { allowWrites = [], dryRun }: Options,
): void {
  const names = [...new Set([...servers.map(({ name }) => name), ...otherNames])];
  const unknown = allowWrites.find((word) => !names.includes(serverNameOf(word)));
  if (unknown !== undefined) {
    throw usage(
      'unknown-dependency',
      `--allow-writes: there is no server "${serverNameOf(unknown)}"`,
      `The names are: ${names.join(', ') || 'none'}.`,
    );
  }
  const missing = servers.filter((one) => one.requiresConsent && !allowsUrl(one, allowWrites));
  if (missing.length === 0 || dryRun === true) return;
  const missingNames = missing.map(({ name }) => name);
  const pinned = missing.map(pinnedWord).join(',');
  const safer =
    pinned === missingNames.join(',')
      ? ''
      : ` Or add --allow-writes ${shellQuote(pinned)}, which stops allowing it if the URL changes.`;
  throw usage(
    'writes-not-allowed',
    `the test would write to your own server: ${missingNames.join(', ')}`,
    `If it holds only test data, add --allow-writes ${missingNames.join(',')}.${safer} To use a temporary server, ${missingNames.includes(lockChannel) ? 'use --lab' : 'remove "url"'}.`,
  );
}

/** @param word a value of `--allow-writes`: `NAME` or `NAME/DATABASE` */
export function serverNameOf(word: string): string {
  return word.replace(/\/.*/s, '');
}

/** The value of `--allow-writes` that allows the database of today's URL, and no other. */
function pinnedWord({ name, store }: WrittenServer): string {
  const database = store?.target.path.split('/')[0] ?? '';
  return database === '' ? name : `${name}/${database}`;
}

function allowsUrl(server: WrittenServer, allowWrites: readonly string[]): boolean {
  const { name } = server;
  return [name, pinnedWord(server), `${name}/${otherDatabases}`].some((word) =>
    allowWrites.includes(word),
  );
}

async function readContents({ open, writers }: CountedStore): Promise<readonly DatabaseContents[]> {
  const connection = await open();
  try {
    return await connection.readContents(writers);
  } finally {
    await connection.close();
  }
}

/** Two names of a test can stand for one database. */
function placeOf({ store, database }: CountedDatabase): string {
  return JSON.stringify([store.target.endpoints, database]);
}

function isAllowed(one: CountedDatabase, { allowWrites = [] }: Options): boolean {
  const { name, database, store } = one;
  const given = [...allowWrites, ...(store.alsoAllowed ?? [])];
  const words = [wordFor(one), `${name}/${database}`, `${name}/${otherDatabases}`];
  return words.some((word) => given.includes(word));
}

function wordFor({ name, database, reach }: CountedDatabase): string {
  return reach === 'url' ? name : `${name}/${database}`;
}

function reasonsToRefuse(one: CountedDatabase, { override = [] }: Options): readonly string[] {
  const { name, store, database, reach, count, gap } = one;
  // These guards of server faults are about the same server, and the same facts.
  const overrides = overridesOf(name === lockChannel ? override : []);
  const { endpoints, path } = store.target;
  const ofUrl = [store.context ?? '', path, ...endpoints.map(({ host }) => host)];
  const production = [database, ...(reach === 'url' ? ofUrl : [])].find(looksLikeProduction);
  // Nobody has chosen a database that only a script names, so all its data belongs to others.
  const limit = reach === 'named' ? 0 : manyRecords;
  const reasons: string[] = [];
  if (production !== undefined && !overrides.has('production-name'))
    reasons.push(`"${production}" looks like a production name`);
  if (overrides.has('many-records')) return reasons;
  if (count > limit) reasons.push(reach === 'named' ? 'it is not empty' : tooMany);
  else if (gap !== undefined) reasons.push(`it could not be counted: ${gap}`);
  return reasons;
}

const tooMany = `the limit is ${countWord(manyRecords)}`;

const reachTexts: Readonly<Record<DatabaseContents['reach'], string>> = {
  url: '',
  shared: 'a command can reach it, for example with FLUSHALL or another URL; ',
  named: 'a script or command selects it; ',
};

function refusal(
  refused: readonly (CountedDatabase & { readonly reasons: readonly string[] })[],
): GuardRefused {
  const texts = refused.map(
    (one) => `${contentsText(one)} (${reachTexts[one.reach]}${one.reasons.join('; ')})`,
  );
  const words = shellQuote([...new Set(refused.map(wordFor))].join(','));
  return new GuardRefused(
    `refusing to write where others may have data: ${texts.join(', and ')}; nothing was changed`,
    {
      code: 'foreign-data',
      hint: `Use a temporary or empty server. If this data may be changed or deleted, add --allow-writes ${words}.`,
    },
  );
}

function contentsText(one: CountedDatabase): string {
  const { store, database, reach, unit, count, isLowerBound, gap } = one;
  const part = database === otherDatabases ? 'the rest' : `database "${database}"`;
  const place = reach === 'url' ? store.address : `${part} of the server of "${one.name}"`;
  if (gap !== undefined && count === 0) return `${place} has an unknown number of ${unit}s`;
  const isPartial = isLowerBound === true || gap !== undefined;
  return `${place} has ${isPartial ? 'at least ' : ''}${amount(count, unit)}`;
}
