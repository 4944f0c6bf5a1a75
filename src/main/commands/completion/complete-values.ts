/**
 * Looks up dynamic completions, such as lock names, conventions, targets and lab IDs. Lookups must
 * be fast and fail silently.
 */
import type { Listing } from '../../../locks/backend.ts';
import { parseText } from '../../../base/domain/text.ts';
import type { LabRecord } from '../../../chaos/lab/records.ts';
import type { Wanted } from './complete.ts';
import type { Io } from '../../../cli/io.ts';
import { openTarget } from '../../../cli/target-options.ts';
import { auditSuites, chaosSystems, targetKinds } from '../../../systems/registry.ts';
import { chaosCatalog } from '../../../scenario-run/commands/catalog.ts';
import { timeoutSignal, untilAborted } from '../../../base/domain/waiting.ts';

/** After this time, the candidates found so far are returned. */
const timeoutMs = 1000;
const maxNames = 200;
/** Limits the load that completion puts on a busy server. */
const recordsPerSecond = 20_000;

/** Candidates for the last of `words`. Never throws. */
export async function askFor(
  wanted: Wanted,
  words: readonly string[],
  io: Io,
): Promise<readonly string[]> {
  const found: string[] = [];
  try {
    if (wanted === 'lock') await gatherLocks(words, io, found);
    else found.push(...(await sources[wanted](words, io)));
  } catch {
    // On any failure, return the candidates found so far.
  }
  const typed = words.at(-1) ?? '';
  const head = listed.has(wanted) ? typed.slice(0, typed.lastIndexOf(',') + 1) : '';
  return found.map((value) => head + value).filter((value) => value.startsWith(typed));
}

type Source = (words: readonly string[], io: Io) => Promise<readonly string[]>;

/** Each source imports its dependencies lazily. */
const sources: Readonly<Record<Exclude<Wanted, 'lock'>, Source>> = {
  convention: ofConventions,
  check: ofChecks,
  context: ofContexts,
  lab: async (_words, io) => (await ownLabs(io)).map(({ id }) => id),
  target: async (_words, io) =>
    (await ownLabs(io))
      .filter(({ spec }) => targetKinds().includes(spec.system))
      .map(({ target }) => target),
  column: async () => {
    const chaos = await chaosSystems();
    return [...new Set(['all', ...chaos.kinds, ...chaos.protocolIds()])];
  },
  fault: async () => (await chaosCatalog()).faultNames,
  invariant: async () =>
    (await import('../../../scenario-run/invariants/registry.ts')).checkers.map(({ name }) => name),
  // Only the keywords can be completed, not a duration.
  duration: () => Promise.resolve(['auto', 'off']),
};

/** Comma-separated values, of which the last is completed. */
const listed: ReadonlySet<Wanted> = new Set(['context', 'convention', 'check', 'column']);

async function ownLabs({ env }: Io): Promise<readonly LabRecord[]> {
  const { listRecords } = await import('../../../chaos/lab/records.ts');
  return listRecords(env).filter(({ owner }) => owner === undefined);
}

async function ofChecks(): Promise<readonly string[]> {
  const { combineChecks } = await import('../../../release-gate/audit/registry.ts');
  return combineChecks(await auditSuites()).map(({ id, title }) => `${id}\t${title}`);
}

async function ofContexts(words: readonly string[], { env }: Io): Promise<readonly string[]> {
  const { loadContexts } = await import('../../../cli/config/contexts-file.ts');
  return [...(await loadContexts(valuesOf(words, '--config').at(-1), env)).byName.keys()];
}

/** Lists all conventions. Ignores an unreadable conventions file. */
async function ofConventions(words: readonly string[], { env }: Io): Promise<readonly string[]> {
  const { allConventions } = await import('../../../cli/config/catalogue.ts');
  const { loadConventions } = await import('../../../cli/config/conventions-file.ts');
  const own = await loadConventions(valuesOf(words, '--conventions').at(-1), env).catch(() => []);
  const titles = new Map((await allConventions(own)).map(({ id, title }) => [id, title]));
  return [...titles].map(([id, title]) => `${id}\t${title}`);
}

async function gatherLocks(words: readonly string[], io: Io, found: string[]): Promise<void> {
  const typed = words.at(-1) ?? '';
  // A wildcard in the typed prefix would match unrelated names.
  if (/[*?[\]\\]/.test(typed)) return;
  const given = valuesOf(words, '--target');
  const config = valuesOf(words, '--config').at(-1);
  const named = valuesOf(words, '--context');
  const before = given.length + named.length > 0 ? undefined : await contextIn(typed, config, io);
  const context = before === undefined ? named : [before];
  const head = before === undefined ? '' : `${before}/`;
  const passwordFile = valuesOf(words, '--password-file').at(-1);
  const { backend } = await openTarget(
    {
      ...(given.length === 0 ? {} : { target: given }),
      ...(context.length === 0 ? {} : { context }),
      ...(config === undefined ? {} : { config }),
      ...(passwordFile === undefined ? {} : { passwordFile }),
      connectTimeout: timeoutMs,
      timeout: timeoutMs,
    },
    io,
  );
  // Start the timeout here, to exclude the time needed to load the client.
  const signal = AbortSignal.any([io.signal, timeoutSignal(timeoutMs)]);
  const query = {
    pattern: parseText(`${typed.slice(head.length)}*`),
    all: false,
    conventions: undefined,
    ratePerSecond: recordsPerSecond,
  };
  // Stop waiting at the timeout even if the server hangs. The process exits after printing.
  await untilAborted(gather(backend.list(query, signal), head, found), signal);
}

/** Returns the context of `CONTEXT/NAME`, if it exists. */
async function contextIn(
  typed: string,
  config: string | undefined,
  { env }: Io,
): Promise<string | undefined> {
  const name = typed.slice(0, Math.max(0, typed.indexOf('/')));
  if (name === '') return undefined;
  const { loadContexts } = await import('../../../cli/config/contexts-file.ts');
  return (await loadContexts(config, env)).byName.has(name) ? name : undefined;
}

async function gather({ locks }: Listing, head: string, found: string[]): Promise<void> {
  for await (const { ref } of locks) {
    found.push(head + ref.name);
    if (found.length >= maxNames) return;
  }
}

/** Returns the values given as `--option value` or `--option=value`. */
function valuesOf(words: readonly string[], option: string): readonly string[] {
  return words.flatMap((word, at) => {
    if (word === option) return words.slice(at + 1, at + 2);
    return word.startsWith(`${option}=`) ? [word.slice(option.length + 1)] : [];
  });
}
