/** Implements `context test`: reports each account's permissions and any missing evidence. */
import { everyLock, type Backend } from '../../../locks/backend.ts';
import type { Context } from '../../config/contexts-schema.ts';
import { contextNamed } from '../../config/contexts-file.ts';
import { exitCodes, FencepostError, UsageError, type ExitCode } from '../../../domain/errors.ts';
import type { Ability, Capabilities, ServerInfo } from '../../../domain/lock/server-info.ts';
import { schemaVersion, toJsonText } from '../../../platform/terminal/json.ts';
import { knownWord } from '../../../reports/locks/words.ts';
import { contextsOf, type ConfigOption } from '../../contexts.ts';
import { reportError } from '../../exit.ts';
import type { Io } from '../../io.ts';
import { withProgress } from '../../output.ts';
import { withTarget } from '../../target-options.ts';

export interface TestContextsOptions extends ConfigOption {
  readonly connectTimeout: number;
  readonly timeout: number;
  readonly conventions?: string;
  readonly output: string;
}

/** The result for one context. */
interface Tested {
  readonly context: string;
  readonly target: string;
  readonly production: boolean;
  readonly probe: ServerInfo;
  /** The number of readable locks, up to `maxLocks`. */
  readonly locks: number;
  readonly hidden: number;
  readonly holes: readonly string[];
  /** The name and permissions of the separate release account, if any. */
  readonly releaser: { readonly username: string; readonly may: Capabilities } | undefined;
}

/** Enough locks to confirm read access. */
const maxLocks = 100;

/**
 * Tests the named contexts, or all. A failure is reported on stderr and does not stop the others.
 * @throws {UsageError} if a context is unknown or none exist
 */
export async function testContexts(
  names: readonly string[],
  options: TestContextsOptions,
  io: Io,
): Promise<ExitCode> {
  const all = await contextsOf(options, io);
  const requested = names.length === 0 ? [...all.byName.keys()] : names;
  if (requested.length === 0) {
    throw new UsageError(`there are no contexts in ${all.file}`, {
      code: 'no-contexts',
      hint: '`fencepost context add NAME URL` creates one',
    });
  }
  const contexts = requested.map((name) => contextNamed(name, all));
  const results: Tested[] = [];
  let code: ExitCode = exitCodes.ok;
  for (const context of contexts) {
    try {
      const tested = await testOne(context, options, io);
      results.push(tested);
      if (options.output === 'text') await io.out(`${linesOf(tested).join('\n')}\n`);
    } catch (error) {
      if (!(error instanceof FencepostError) || io.signal.aborted) throw error;
      io.err(`context ${context.name}:\n`);
      reportError(error, io);
      code = exitCodes.target;
    }
  }
  if (options.output === 'json')
    await io.out(`${toJsonText({ schemaVersion, contexts: results })}\n`);
  return code;
}

async function testOne(context: Context, options: TestContextsOptions, io: Io): Promise<Tested> {
  const here = { ...options, context: [context.name] };
  const seen = await withTarget(here, io, (backend) =>
    withProgress(`asking ${context.name}`, io, async () => ({
      target: backend.display,
      probe: await backend.probe(io.signal),
      ...(await poll(backend, io)),
    })),
  );
  const { release } = context;
  const releaser =
    release === undefined
      ? undefined
      : await withTarget({ ...here, account: 'release' }, io, async (backend) => {
          const { capabilities } = await backend.probe(io.signal);
          return { username: release.username, may: capabilities };
        });
  return { context: context.name, production: context.production, ...seen, releaser };
}

async function poll(backend: Backend, io: Io): Promise<Pick<Tested, 'locks' | 'hidden' | 'holes'>> {
  const listing = backend.list({ ...everyLock, withoutLeases: true }, io.signal);
  let locks = 0;
  const stream = listing.locks[Symbol.asyncIterator]();
  while (locks < maxLocks && (await stream.next()).done !== true) locks += 1;
  await stream.return?.();
  return { locks, hidden: listing.tally.hidden, holes: listing.tally.holes };
}

function linesOf(tested: Tested): readonly string[] {
  const { context, target, production, probe, releaser } = tested;
  const may = releaser?.may ?? probe.capabilities;
  const as = releaser === undefined ? '' : `, as ${releaser.username}`;
  const version = knownWord(probe.version, (word) => word);
  const mark = production ? '   PRODUCTION' : '';
  return [
    `${context}   ${target}   ${version}, ${knownWord(probe.topology, (word) => word)}${mark}`,
    line('locks', readWords(tested)),
    line('writable', abilityWords(probe.writable)),
    line('release', `${abilityWords(may.release)}${as}`),
    line('hold', abilityWords(may.hold)),
    line('end session', abilityWords(may.endSession)),
    line('clients', abilityWords(probe.capabilities.clients)),
    line('waiters', abilityWords(probe.capabilities.waiters)),
    line('history', abilityWords(probe.capabilities.history)),
    ...tested.holes.map((gap) => line('incomplete', gap)),
  ];
}

function readWords({ locks, hidden }: Tested): string {
  const many = locks >= maxLocks ? `${maxLocks} or more` : String(locks);
  const kept = hidden === 0 ? '' : `, ${hidden} records hidden from this account`;
  return `${many} readable${kept}`;
}

/** Permissions on individual records are known only when a write is attempted. */
function abilityWords(ability: Ability): string {
  if (ability.can) return 'yes, as far as can be checked';
  const { reason, remedy } = ability;
  return `no: ${reason}${remedy === undefined ? '' : `; ${remedy}`}`;
}

function line(label: string, text: string): string {
  return `  ${label.padEnd(12)} ${text}`;
}
