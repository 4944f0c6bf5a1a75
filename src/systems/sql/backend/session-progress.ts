/** Observes the session of a holder before its release, and the sessions that waited for it afterwards. */
import { amount } from '../../../base/domain/amount.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { unknown } from '../../../base/domain/known.ts';
import type { RenewalSample } from '../../../locks/model/lease.ts';
import { noSample } from '../../../locks/model/liveness.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { sleep } from '../../../base/domain/waiting.ts';
import {
  changedHands,
  gone,
  sampleTtl,
  type LeaseReading,
  type SampleRequest,
} from '../../../locks/lease-sampler.ts';
import { blockerName, readWaitGraph } from './blockers.ts';
import { showsOwnStatement, type SqlContext } from './context.ts';
import type { DatabaseSession } from './dialect.ts';
import { GrantIdentity, type SessionGrant } from './grant.ts';
import { inspectLock } from './inspect.ts';

/** A few more seconds would add nothing to a silence of this length. */
const longSilenceMs = 60_000;
const clockToleranceMs = 100;

export function rereadSession(
  context: SqlContext,
  { ref, recognition }: LockSnapshot,
  { id }: DatabaseSession,
): Promise<LockSnapshot | undefined> {
  const { convention } = recognition;
  return inspectLock(context, { name: ref.name, convention, holder: stringToText(id) });
}

/** A working session is idle between its statements, but its idle time keeps starting over. */
export async function sampleSession(
  context: SqlContext,
  seen: LockSnapshot,
  { session }: SessionGrant,
  request: SampleRequest,
): Promise<RenewalSample> {
  // Behind a pooler, the statements of the session can be our own.
  if (session.isExecuting === undefined || session.id === context.database.sessionId)
    return noSample('not-applicable', `the statements of session ${session.id} cannot be observed`);
  let previous = { session, atMs: GrantIdentity.readAtMs(seen) };
  const read = async (): Promise<LeaseReading> => {
    const elapsedMs = performance.now() - previous.atMs;
    const now = await rereadSession(context, seen, session);
    const grant = now && GrantIdentity.of(now);
    if (grant === undefined || 'row' in grant) return { end: gone };
    if (now?.identity?.expect !== seen.identity?.expect) return { end: changedHands };
    const minGrowthMs = elapsedMs - context.dialect.idleResolutionMs - clockToleranceMs;
    const isActive = hasWorked(previous.session, grant.session, minGrowthMs);
    const rewritten = isActive && !showsOwnStatement(grant.session, context.database);
    if (isActive) previous = { session: grant.session, atMs: performance.now() };
    return { rewritten, end: undefined };
  };
  const isSilent = request.forMs === 'auto' && (session.idleMs ?? 0) > longSilenceMs;
  const sample = await sampleTtl(
    {
      inspected: { ttlMs: 0, epoch: undefined },
      isRewrittenByRenewal: true,
      minIntervalMs: 500,
      neededMs: () => unknown('a client can work without sending statements'),
      read,
    },
    isSilent ? { ...request, forMs: 0 } : request,
  );
  if (sample.outcome === 'renewed') {
    const note = `session ${session.id} ran statements during the observation; in a connection pool, they may belong to other work`;
    return { ...sample, note };
  }
  if (sample.outcome !== 'not-renewed') return sample;
  const silence = formatDuration(sample.windowMs + (session.idleMs ?? 0));
  return noSample(
    'not-applicable',
    `no new statement of session ${session.id} was seen in ${silence}`,
  );
}

/** @param minGrowthMs by how much the idle time of a silent session must have grown */
function hasWorked(before: DatabaseSession, now: DatabaseSession, minGrowthMs: number): boolean {
  if (before.idleMs !== undefined && now.idleMs !== undefined)
    return now.idleMs - before.idleMs < minGrowthMs;
  return before.isExecuting !== now.isExecuting || before.statementId !== now.statementId;
}

/** Waiters that now queue behind one of their own have advanced, and are not reported. */
export async function remainingBlocker(
  context: SqlContext,
  { waiters }: LockSnapshot,
): Promise<string | undefined> {
  if (waiters.kind !== 'exact' || waiters.list.length === 0) return undefined;
  await sleep(context.dialect.waitsCacheMs, context.signal);
  const graph = await readWaitGraph(context);
  const ids = new Set(waiters.list.flatMap(({ owner }) => owner ?? []));
  const roots = [...ids]
    .filter((id) => graph.waits.has(id))
    .flatMap((id) => graph.pathTo(id)[0]?.session ?? [])
    .filter((root) => !ids.has(root));
  if (roots.length === 0) return undefined;
  const names = [...new Set(roots)].map(blockerName).join(', ');
  return `${amount(roots.length, 'session')} still waiting behind ${names}`;
}
