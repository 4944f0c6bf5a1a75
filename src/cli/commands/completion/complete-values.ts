/**
 * Values that a completion has to ask for: names of locks and conventions, targets and ids of running
 * labs. Asked at a Tab: quick, and silent when it fails.
 */
import type { Listing } from '../../../locks/backend.ts';
import { parseText } from '../../../domain/text.ts';
import type { LabRecord } from '../../../lab/records.ts';
import type { Wanted } from './complete.ts';
import type { Io } from '../../io.ts';
import { openTarget } from '../../target-options.ts';
import { auditSuites, chaosCatalog, chaosSystems, targetKinds } from '../../../systems/registry.ts';
import { timeoutSignal } from '../../../domain/waiting.ts';

/** Nobody waits longer for a Tab; what was found by then is offered. */
const timeoutMs = 1000;
const maxNames = 200;
/** A Tab must not cost a busy server more than a listing at leisure would. */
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
    // No target, a dead server, no permission: a Tab then offers what it has.
  }
  const typed = words.at(-1) ?? '';
  const head = listed.has(wanted) ? typed.slice(0, typed.lastIndexOf(',') + 1) : '';
  return found.map((value) => head + value).filter((value) => value.startsWith(typed));
}

type Source = (words: readonly string[], io: Io) => Promise<readonly string[]>;

/** Each loads what it needs only when it is asked. */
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
    (await import('../../../history/invariants/registry.ts')).checkers.map(({ name }) => name),
  // Else a duration, which is anybody's.
  duration: () => Promise.resolve(['auto', 'off']),
};

/** Several of these are typed with commas between them: the last one is completed. */
const listed: ReadonlySet<Wanted> = new Set(['context', 'convention', 'check', 'column']);

async function ownLabs({ env }: Io): Promise<readonly LabRecord[]> {
  const { listRecords } = await import('../../../lab/records.ts');
  return listRecords(env).filter(({ owner }) => owner === undefined);
}

async function ofChecks(): Promise<readonly string[]> {
  const { combineChecks } = await import('../../../audit/registry.ts');
  return combineChecks(await auditSuites()).map(({ id, title }) => `${id}\t${title}`);
}

async function ofContexts(words: readonly string[], { env }: Io): Promise<readonly string[]> {
  const { loadContexts } = await import('../../config/contexts-file.ts');
  return [...(await loadContexts(valuesOf(words, '--config').at(-1), env)).byName.keys()];
}

/** Every convention by name; a file of own ones that cannot be read adds none. */
async function ofConventions(words: readonly string[], { env }: Io): Promise<readonly string[]> {
  const { allConventions } = await import('../../config/catalogue.ts');
  const { loadConventions } = await import('../../config/conventions-file.ts');
  const own = await loadConventions(valuesOf(words, '--conventions').at(-1), env).catch(() => []);
  const titles = new Map((await allConventions(own)).map(({ id, title }) => [id, title]));
  return [...titles].map(([id, title]) => `${id}\t${title}`);
}

async function gatherLocks(words: readonly string[], io: Io, found: string[]): Promise<void> {
  const typed = words.at(-1) ?? '';
  // A wildcard in a half-typed name would ask for other names than it stands for.
  if (/[*?[\]\\]/.test(typed)) return;
  const given = valuesOf(words, '--target');
  const config = valuesOf(words, '--config').at(-1);
  const named = valuesOf(words, '--context');
  const before = given.length + named.length > 0 ? undefined : await contextIn(typed, config, io);
  const context = before === undefined ? named : [before];
  const head = before === undefined ? '' : `${before}/`;
  const passwordFile = valuesOf(words, '--password-file').at(-1);
  const backend = await openTarget(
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
  // Counted from here: what a busy machine needs to load the client is not the server's fault.
  const signal = AbortSignal.any([io.signal, timeoutSignal(timeoutMs)]);
  const query = {
    pattern: parseText(`${typed.slice(head.length)}*`),
    all: false,
    conventions: undefined,
    ratePerSecond: recordsPerSecond,
  };
  // Not waited for beyond the limit, whatever the server does: the process ends with the answer.
  const late = new Promise<void>((resolve) => {
    signal.addEventListener('abort', () => {
      resolve();
    });
  });
  await Promise.race([gather(backend.list(query, signal), head, found), late]);
}

/** The context in front of a name, as `CONTEXT/NAME` has it. */
async function contextIn(
  typed: string,
  config: string | undefined,
  { env }: Io,
): Promise<string | undefined> {
  const name = typed.slice(0, Math.max(0, typed.indexOf('/')));
  if (name === '') return undefined;
  const { loadContexts } = await import('../../config/contexts-file.ts');
  return (await loadContexts(config, env)).byName.has(name) ? name : undefined;
}

async function gather({ locks }: Listing, head: string, found: string[]): Promise<void> {
  for await (const { ref } of locks) {
    found.push(head + ref.name);
    if (found.length >= maxNames) return;
  }
}

/** What the words give an option, in either form. */
function valuesOf(words: readonly string[], option: string): readonly string[] {
  return words.flatMap((word, at) => {
    if (word === option) return words.slice(at + 1, at + 2);
    return word.startsWith(`${option}=`) ? [word.slice(option.length + 1)] : [];
  });
}
