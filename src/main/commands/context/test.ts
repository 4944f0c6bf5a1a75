/** Implements `context test`: reports each account's permissions and any missing evidence. */
import { everyLock, type Backend, type ListTally } from '../../../locks/backend.ts';
import type { Context } from '../../../cli/config/contexts-schema.ts';
import { contextNamed } from '../../../cli/config/contexts-file.ts';
import {
  exitCodes,
  FencepostError,
  UsageError,
  type ExitCode,
} from '../../../base/domain/errors.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { Ability, Capabilities, ServerInfo } from '../../../locks/model/server-info.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import { knownWord } from '../../../on-call/reports/words.ts';
import { contextsOf, type ConfigOption } from '../../../cli/contexts.ts';
import { reportError } from '../../../cli/exit.ts';
import type { Io } from '../../../cli/io.ts';
import { withProgress } from '../../../cli/output.ts';
import { withTarget } from '../../../cli/target-options.ts';
import { checkReleaseRights, type ReleaseCheck } from './release-rights.ts';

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
  readonly outOfReach: readonly string[];
  /** The permissions of the account that releases, on some of the held locks. */
  readonly releaseChecks: readonly ReleaseCheck[];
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
  const { target, probe, locks, tally, own } = await withTarget(here, io, (backend) =>
    withProgress(`asking ${context.name}`, io, async () => {
      const seen = { probe: await backend.probe(io.signal), ...(await poll(backend, io)) };
      const toCheck = context.release === undefined ? seen.locks : [];
      const rights = await checkReleaseRights(backend, seen.probe.capabilities, toCheck, io.signal);
      return { ...seen, target: backend.display, own: rights };
    }),
  );
  const { may, checks } =
    context.release === undefined
      ? own
      : await withTarget({ ...here, account: 'release' }, io, async (backend) => {
          const { capabilities } = await backend.probe(io.signal);
          return checkReleaseRights(backend, capabilities, locks, io.signal);
        });
  return {
    context: context.name,
    production: context.production,
    target,
    probe: { ...probe, capabilities: own.may },
    locks: locks.length,
    hidden: tally.hidden,
    holes: tally.holes,
    outOfReach: tally.outOfReach ?? [],
    releaseChecks: checks,
    releaser: context.release && { username: context.release.username, may },
  };
}

async function poll(
  backend: Backend,
  io: Io,
): Promise<{ readonly locks: readonly LockSnapshot[]; readonly tally: ListTally }> {
  const listing = backend.list(
    { ...everyLock, withoutLeases: true, readableOnly: true },
    io.signal,
  );
  const locks: LockSnapshot[] = [];
  for await (const lock of listing.locks) {
    locks.push(lock);
    if (locks.length === maxLocks) break;
  }
  return { locks, tally: listing.tally };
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
    ...tested.outOfReach.map((part) => line('limited', part)),
    line('writable', abilityWords(probe.writable)),
    line('release', `${releaseWords(may.release, tested.releaseChecks)}${as}`),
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

function releaseWords(ability: Ability, checks: readonly ReleaseCheck[]): string {
  if (!ability.can) return abilityWords(ability);
  if (checks.length === 0) return 'unknown: there is no held lock to check the permissions on';
  const refused = checks.flatMap((check) =>
    check.result === 'denied' || check.result === 'incomplete' ? [check] : [],
  );
  const [first] = refused;
  if (first === undefined) return abilityWords(ability);
  return `${checks.length - refused.length} of ${checks.length} checked locks; ${first.lock}: ${refusalWords(first)}`;
}

function abilityWords(ability: Ability): string {
  return ability.can ? 'yes, as far as can be checked' : `no: ${refusalWords(ability)}`;
}

function refusalWords({ reason, remedy }: { reason: string; remedy?: string | undefined }): string {
  return remedy === undefined ? reason : `${reason}; ${remedy}`;
}

function line(label: string, text: string): string {
  return `  ${label.padEnd(12)} ${text}`;
}
