/** The checks that server faults share. */
import { notApplied } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import { untilFound } from '../../base/platform/until-true.ts';
import type { ServerDriver } from '../drivers/server-driver.ts';
import { problemTexts, type Member } from '../protocol/cluster-access.ts';
import type { ObservedState } from '../protocol/protocol.ts';
import type { ServerFaultContext } from './fault.ts';
import type { AimedRole } from '../fault-table/server-command.ts';

/** For polls that connect to several servers. */
export const pollIntervalMs = 100;

/** @throws {FaultNotApplied} if server faults are not allowed, or the cluster is not whole */
export async function wholeServers({ servers, signal }: ServerFaultContext): Promise<ServerDriver> {
  if (servers === undefined) throw notApplied('faults are not allowed on these servers');
  await servers.prepareFault(signal);
  return servers;
}

/** The lock's primary or the leader, or the first server that follows it. @throws {FaultNotApplied} */
export async function memberInRole(
  servers: ServerDriver,
  role: AimedRole,
  { lock, signal }: ServerFaultContext,
): Promise<Member> {
  const { replicaSet } = await servers.untilWhole(signal, lock);
  const name = role === 'primary' ? replicaSet?.primary : replicaSet?.replicas[0];
  const member = servers.source.members.find((one) => one.name === name);
  if (member === undefined) throw notApplied(`the lock has no ${role}`);
  return member;
}

/** Waits for the cluster to be whole again. */
export async function wholeEvidence(
  servers: ServerDriver,
  { signal, nowNs }: ServerFaultContext,
): Promise<Evidence> {
  const problems = problemTexts(await servers.untilWhole(signal));
  return {
    source: 'every server',
    atNs: nowNs(),
    fact: problems.join('; ') || 'every server is back and in sync',
    proves: 'the cluster has recovered',
    holds: problems.length === 0,
  };
}

/** The lock's state once the observer, whose server went away, can read it again. Undefined: never. */
export function observeAgain(
  { observer, lock, signal }: ServerFaultContext,
  withinMs: number,
): Promise<ObservedState | undefined> {
  return untilFound(() => observer.state(lock).catch(() => undefined), withinMs, signal);
}
