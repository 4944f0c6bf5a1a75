/**
 * A primary is frozen until a replica has replaced it, so a supervisor has no
 * dead process to restart. A health check could still restart it, empty, and its replicas would copy
 * that. One replica is therefore frozen for as long first, because its restart loses nothing.
 */
import { formatDuration } from '../../base/domain/duration.ts';
import { expectedError, GuardRefused, notApplied } from '../../base/domain/errors.ts';
import { displayTarget } from '../../base/domain/target.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import type { ServerDriver } from './server-driver.ts';
import type { Member } from '../protocol/cluster-access.ts';
import { healthIntervalMs } from './server-source.ts';
import { silenceMsOf } from './server-state.ts';

/** The last request of the wait for a failover, and the `thaw` command, come after the limit. */
const marginMs = 5000;

/**
 * Call it once, with the run marker, before the first fault. If the run is stopped, or the replica
 * does not come back, it returns: the driver then injects nothing more, and reports the cluster.
 * @throws {GuardRefused} `chaos-refused`
 */
export async function tryFreeze(
  servers: ServerDriver | undefined,
  onNote: ((note: string) => void) | undefined,
): Promise<void> {
  const replica = servers?.source.trialReplica;
  if (servers === undefined || replica === undefined) return;
  const { source, stopSignal } = servers;
  const [result] = await Promise.allSettled([proveFailoverTime(servers, replica, onNote)]);
  await servers.restore().catch(expectedError);
  if (result.status === 'fulfilled' || stopSignal.aborted || servers.failure !== undefined) return;
  throw new GuardRefused(
    `no primary of ${displayTarget(source.target)} was touched: refused by way-back, because ${expectedError(result.reason).message}`,
    {
      code: 'chaos-refused',
      hint: 'A primary that restarts without its data empties its replicas. Let no health check restart a frozen server. To accept that loss, add --override way-back=REASON.',
    },
  );
}

/** The freeze can itself delay a failover, if it pauses a sentinel too. The trial is then repeated for that time. */
async function proveFailoverTime(
  servers: ServerDriver,
  replica: Member,
  onNote: ((note: string) => void) | undefined,
): Promise<void> {
  const { freezeLimits, stopSignal } = servers;
  const { access, target, members, recoveryMs } = servers.source;
  for (;;) {
    await servers.admit(stopSignal);
    const failoverMs = Math.min(
      (await access.failoverMs?.(target, members)) ?? Infinity,
      recoveryMs,
    );
    if (failoverMs <= (freezeLimits.provenMs ?? -1)) return;
    onNote?.(
      `freezing ${replica.name} for ${formatDuration(failoverMs + marginMs)}, to check that nothing restarts a frozen server during a failover`,
    );
    await freezeReplica(servers, replica, failoverMs + marginMs);
    freezeLimits.provenMs = failoverMs;
  }
}

/** @throws {FaultNotApplied} unless the same process was silent throughout, and answers afterwards */
async function freezeReplica(
  servers: ServerDriver,
  { name, endpoint }: Member,
  forMs: number,
): Promise<void> {
  const { source, stopSignal } = servers;
  const identify = async (): Promise<string | undefined> =>
    source.access.identify?.(source.target, endpoint);
  await servers.prepareFault(stopSignal);
  const idBefore = await identify();
  if (idBefore === undefined) throw notApplied(`${name} does not report its run ID`);
  await servers.silence(name);
  const answers = (): Promise<boolean> => servers.answers(name, silenceMsOf(source));
  const hasReturned = await untilTrue(answers, forMs, stopSignal, healthIntervalMs);
  await servers.recover([name]);
  if ((await identify()) !== idBefore)
    throw notApplied(`${name} was restarted while it was frozen`);
  if (hasReturned) throw notApplied(`${name} answered again before its "thaw" command`);
}
