/** Observes whether a fault is acting on one server. A run and `heal` both judge their commands by this. */
import { formatDuration } from '../../base/domain/duration.ts';
import { UndoFailed } from '../../base/domain/errors.ts';
import { customFaultOf, stateBefore, type RecoveryAction } from '../fault-table/server-command.ts';
import { displayEndpoint, type Target } from '../../base/domain/target.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import type { ClusterAccess, Member } from '../protocol/cluster-access.ts';
import { answers, refusesConnections } from './probe.ts';
import { isDenial } from './server-command.ts';
import {
  effectAfterFailureMs,
  probeIntervalMs,
  type CommandFailure,
  type ServerSource,
} from './server-source.ts';

export interface ServerReach extends Pick<ServerSource, 'act' | 'recoveryMs'> {
  /** Both are undefined for a journal that names no target. */
  readonly target: Target | undefined;
  readonly access: ClusterAccess | undefined;
}

/** A `proof` can be a request to a cloud's API, and the check of a partition can be a write. */
const costlyIntervalMs = 250;

/** A frozen server is one that does not answer within this time. The lab's SIGSTOP acts at once. */
export function silenceMsOf({ lab }: ServerSource): number {
  return lab === undefined ? 700 : 100;
}

export function intervalFor(undo: RecoveryAction): number {
  return undo === 'start' || undo === 'thaw' ? probeIntervalMs : costlyIntervalMs;
}

export function isAnswering(
  { access, target }: ServerReach,
  { endpoint }: Member,
  timeoutMs?: number,
): Promise<boolean> {
  return answers(endpoint, { greeting: access?.greeting, tls: target?.tls }, timeoutMs);
}

/** The servers that should answer, but do not. An election can drop a single probe. */
export async function silentMembers(
  source: ServerSource,
  isExpected: (member: Member) => boolean,
): Promise<readonly Member[]> {
  const expected = source.members.filter(isExpected);
  const withinMs = Math.min(source.recoveryMs, effectAfterFailureMs);
  const areUp = await Promise.all(
    expected.map((member) =>
      untilTrue(() => isAnswering(source, member), withinMs, undefined, probeIntervalMs),
    ),
  );
  return expected.filter((member, at) => areUp[at] === false && isExpected(member));
}

/** For a server that was killed while it was frozen. @param failure of its `thaw` command */
export async function isThawed({ endpoint }: Member, failure: CommandFailure): Promise<boolean> {
  return failure === undefined || refusesConnections(endpoint);
}

/** Whether the server is in the state that `undo` ends. Undefined if neither was seen. */
export async function isAffected(
  reach: ServerReach,
  member: Member,
  undo: RecoveryAction,
): Promise<boolean | undefined> {
  const { access, target } = reach;
  if (undo === 'rejoin') return target && access?.isCutOff(target, member.endpoint);
  const fault = customFaultOf(undo);
  if (fault === undefined) return !(await isAnswering(reach, member));
  const failure = await reach.act(`proof ${fault}`, member);
  if (failure === undefined) return true;
  return isDenial(failure) ? false : undefined;
}

/**
 * Waits for a server after its undo command has run.
 * @throws {UndoFailed} `server-not-back`
 */
export async function requireBack(
  reach: ServerReach,
  member: Member,
  undo: RecoveryAction,
  failure: CommandFailure,
): Promise<void> {
  const { recoveryMs } = reach;
  // After a `rejoin`, the cluster needs its usual time to take the server back.
  const isHopeless = failure !== undefined && undo !== 'rejoin';
  const withinMs = isHopeless ? Math.min(recoveryMs, effectAfterFailureMs) : recoveryMs;
  const isBack = async (): Promise<boolean> =>
    (await isAffected(reach, member, undo)) === false && isAnswering(reach, member);
  if (await untilTrue(isBack, withinMs, undefined, intervalFor(undo))) return;
  const state =
    undo === 'start' || undo === 'thaw' ? 'is down' : `may still be ${stateBefore(undo)}`;
  const why =
    failure === undefined
      ? `${missedSign(undo)} within ${formatDuration(withinMs)}`
      : `its "${undo}" command failed: ${failure}`;
  throw new UndoFailed(
    `server ${member.name} at ${displayEndpoint(member.endpoint)} ${state}: ${why}`,
    {
      code: 'server-not-back',
      hint: 'correct the command or repair the server yourself, then run: fencepost heal',
    },
  );
}

function missedSign(undo: RecoveryAction): string {
  if (undo === 'rejoin') return 'it did not reach its peers';
  return customFaultOf(undo) === undefined
    ? 'it did not answer'
    : 'its "proof" did not fail, or it did not answer,';
}
