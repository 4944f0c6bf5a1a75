/**
 * Read-only safety checks before server faults on a live target: the operator's permission key, and
 * signs that the service is in real use.
 */
import { FencepostError } from '../../base/domain/errors.ts';
import { displayEndpoint, type Target } from '../../base/domain/target.ts';
import { withObserver } from '../protocol/observation.ts';
import type { LockObserver, Surroundings } from '../protocol/protocol.ts';
import { requestTimeoutMs } from '../protocol/timing.ts';
import type { ChaosSupport } from '../protocol/support.ts';
import type { ChaosSystems } from '../protocol/systems.ts';
import { permissionKey } from '../protocol/cluster-access.ts';
import type { LivePermissions } from '../drivers/live-permissions.ts';
import { looksLikeProduction, manyRecords } from '../../base/domain/real-use.ts';
import { amount } from '../../base/domain/amount.ts';

/** Guards that the user can override with a recorded reason. */
export const liveGuards = [
  'other-clients',
  'many-records',
  'production-name',
  'membership',
  'way-back',
] as const;
type LiveGuard = (typeof liveGuards)[number];

export interface LiveFinding {
  readonly guard: LiveGuard | 'permission-key' | 'cluster-whole' | 'quorum';
  readonly state: 'ok' | 'refused' | 'unknown' | 'overridden';
  /** The observation. */
  readonly text: string;
  /** The user's reason for the override. */
  readonly reason?: string;
  readonly remedy?: string;
}

interface LivePermission {
  readonly findings: readonly LiveFinding[];
  /** When the permission expires. Undefined if there is no permission. */
  readonly until: Date | undefined;
}

const longestMs = 24 * 3_600_000;

/**
 * Evaluates the permission key and the guards.
 * @throws {TargetError | PermissionError} if the target cannot be read
 */
export async function queryPermission(
  systems: ChaosSystems,
  target: Target,
  { context = '', destructive }: LivePermissions,
  overrides: ReadonlyMap<string, string>,
): Promise<LivePermission> {
  return observed(systems, target, async (observer, support) => {
    const key = await readKey(observer);
    const around = await observer.surroundings().catch(nothingReported);
    return {
      findings: [
        keyFinding(key, support, target),
        ...[clientsOf(around, destructive), recordsOf(around), nameOf(target, context)].map((one) =>
          overridden(one, overrides),
        ),
      ],
      until: key.until,
    };
  });
}

/**
 * Returns the remaining permission time, or 0 if there is none.
 * @throws {TargetError | PermissionError}
 */
export function permittedMs(systems: ChaosSystems, target: Target): Promise<number> {
  return observed(systems, target, async (observer, support) => {
    const key = await readKey(observer);
    return keyFinding(key, support, target).state === 'ok' ? leftMsOf(key) : 0;
  });
}

async function observed<T>(
  systems: ChaosSystems,
  target: Target,
  request: (observer: LockObserver, support: ChaosSupport) => Promise<T>,
): Promise<T> {
  const protocol = await systems.openProtocol('unfenced', target.kind);
  const options = { target, requestTimeoutMs, clientName: 'fencepost-permission' };
  const support = systems.supportOf(target.kind);
  return withObserver(protocol, options, (observer) => request(observer, support));
}

interface PermissionKey {
  readonly value: string | undefined;
  readonly until: Date | undefined;
  /** The server's time, if available, because the local clock may be wrong. */
  readonly nowMs: number;
}

async function readKey(observer: LockObserver): Promise<PermissionKey> {
  const state = await observer.state(permissionKey);
  const value = state.kind === 'held' ? state.owner.trim() : undefined;
  const until = value === undefined ? undefined : timeOf(value);
  return { value, until, nowMs: (await observer.serverTimeMs()) ?? Date.now() };
}

function leftMsOf({ until, nowMs }: PermissionKey): number {
  return (until?.getTime() ?? 0) - nowMs;
}

/** Unavailable data counts as a refusal that the user can override. */
function nothingReported(error: unknown): Surroundings {
  if (error instanceof FencepostError) return { clients: undefined, records: undefined };
  throw error;
}

/** A time with its zone, as `date -u +%FT%TZ` writes it. */
function timeOf(text: string): Date | undefined {
  const shape = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)$/;
  const time = new Date(text);
  return shape.test(text) && !Number.isNaN(time.getTime()) ? time : undefined;
}

function keyFinding(key: PermissionKey, support: ChaosSupport, target: Target): LiveFinding {
  const { value, until, nowMs } = key;
  const guard = 'permission-key';
  const inAnHour = `${new Date(nowMs + 3_600_000).toISOString().slice(0, 19)}Z`;
  const write =
    support.permissionCommand?.(permissionKey, inAnHour, { target, exists: value !== undefined }) ??
    `write ${inAnHour} to ${permissionKey}`;
  const place = support.permissionPlaces?.[target.kind];
  const where = place === undefined ? '' : `, on ${place},`;
  const remedy = `the target's administrator can allow faults for an hour${where} with: ${write}`;
  const refused = (why: string): LiveFinding => {
    return { guard, state: 'refused', text: `the permission key ${permissionKey} ${why}`, remedy };
  };
  if (value === undefined) return refused('does not exist on the target');
  if (until === undefined) return refused(`does not contain an expiry time: "${value}"`);
  const leftMs = leftMsOf(key);
  if (leftMs <= 0) return refused(`expired at ${value}`);
  if (leftMs > longestMs)
    return refused(`allows faults until ${value}, which exceeds the limit of one day`);
  return { guard, state: 'ok', text: `the permission key allows faults until ${value}` };
}

type Seen = LiveFinding & { readonly guard: LiveGuard };

function clientsOf({ clients }: Surroundings, destructive: boolean): Seen {
  const guard = 'other-clients';
  if (destructive)
    return {
      guard,
      state: 'ok',
      text: 'the context is destructive: other clients can lose their latest writes',
    };
  if (clients === undefined) {
    return {
      guard,
      state: 'unknown',
      text: 'cannot check for other clients: the lock service does not list its clients',
      remedy: 'on a test cluster, set `chaos: destructive`',
    };
  }
  const { count, as } = clients;
  if (count === 0) return { guard, state: 'ok', text: `no other ${as}` };
  return {
    guard,
    state: 'refused',
    text: `${count} other ${as}`,
    remedy: 'on a test cluster, set `chaos: destructive`',
  };
}

function recordsOf({ records }: Surroundings): Seen {
  const guard = 'many-records';
  if (records === undefined) {
    return {
      guard,
      state: 'unknown',
      text: 'the lock service does not report how many records it stores',
    };
  }
  const state = records > manyRecords ? 'refused' : 'ok';
  return { guard, state, text: `the lock service stores ${amount(records, 'record')}` };
}

function nameOf({ endpoints, path }: Target, context: string): Seen {
  const guard = 'production-name';
  const names = [context, path, ...endpoints.map(displayEndpoint)];
  const found = names.find(looksLikeProduction);
  if (found === undefined)
    return {
      guard,
      state: 'ok',
      text: 'the context, path and host names do not look like production',
    };
  return { guard, state: 'refused', text: `"${found}" looks like a production name` };
}

export function overridden(seen: LiveFinding, overrides: ReadonlyMap<string, string>): LiveFinding {
  const { remedy = [], ...finding } = seen;
  if (seen.state === 'ok' || !liveGuards.some((guard) => guard === seen.guard)) return seen;
  const reason = overrides.get(seen.guard);
  if (reason !== undefined) return { ...finding, state: 'overridden', reason };
  return {
    ...seen,
    remedy: [remedy, `to proceed anyway, add --override ${seen.guard}="why"`].flat().join('; '),
  };
}
