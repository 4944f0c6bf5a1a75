/** Determines whether a grant is present. A record with no comparable grant is not absent. */
import type { Backend } from '../../locks/backend.ts';
import { GuardRefused, LockChanged, UsageError } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { LockDetail, LockRef, ServerView } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import type { GrantRequest } from './expected-grant.ts';

/** Reads the same record again, with the same convention and holder. */
export function inspectAgain(
  backend: Backend,
  { ref, key }: LockDetail,
  signal: AbortSignal,
): Promise<LockDetail | undefined> {
  return backend.inspect(key === undefined ? ref : { ...ref, key }, signal);
}

/** Whether the read shows that nobody holds the lock, or that `holder` does not. */
export function isAbsent(lock: LockDetail | undefined, holder: Text | undefined): boolean {
  if (lock === undefined || lock.state === 'free' || lock.state === 'orphan-waiters') return true;
  if (holder === undefined || lock.holders.kind !== 'known') return false;
  return lock.holders.value.length > 0 && !holds(lock, holder);
}

/** A replica can lag, and a database replica never sees the session locks of its primary. */
export class AbsentOnReplica extends GuardRefused {
  readonly guard = 'writable-side';

  constructor({ name }: LockRef, { replicaOf }: ServerView) {
    const primary = replicaOf === undefined ? 'its primary' : `its primary ${replicaOf.primary}`;
    super(
      `refused by writable-side: this server is a replica, and cannot show whether "${name}" is held`,
      {
        code: 'guard-refused',
        hint: `nothing was deleted; the lock might exist on ${primary}: run the command there`,
        definite: true,
      },
    );
  }
}

export function isReplica({ role, replicaOf }: ServerView): boolean {
  return replicaOf !== undefined || valueOf(role) === 'replica';
}

/** Call before reporting a lock as absent. @throws {AbsentOnReplica} */
export function requirePrimary(ref: LockRef, server: ServerView): void {
  if (isReplica(server)) throw new AbsentOnReplica(ref, server);
}

export function holds({ holders }: LockDetail, holder: Text): boolean {
  return (valueOf(holders) ?? []).some(({ owner }) => owner === holder);
}

/**
 * Reads the lock that the operator named.
 * @throws {UsageError} `wrong-type` if the lock only appears free because of `--convention`;
 *   `holder-not-named` if `--holder` selects no single record
 */
export async function inspectNamed(
  backend: Backend,
  ref: LockRef,
  signal: AbortSignal,
): Promise<LockDetail | undefined> {
  const lock = await backend.inspect(ref, signal);
  if (lock === undefined) return undefined;
  if (ref.convention !== undefined && isAbsent(lock, undefined))
    await checkConvention(backend, lock, ref, signal);
  if (ref.holder === undefined || lock.ref.holder === ref.holder || isAbsent(lock, undefined))
    return lock;
  throw new UsageError(
    `--holder ${ref.holder} does not match exactly one holder of "${ref.name}"`,
    {
      code: 'holder-not-named',
      hint: '`fencepost show` lists the holders; to select one, you can also pass its full key or path as the name',
    },
  );
}

async function checkConvention(
  backend: Backend,
  forced: LockDetail,
  { name, holder }: LockRef,
  signal: AbortSignal,
): Promise<void> {
  const detected = await inspectAgain(backend, { ...forced, ref: { name } }, signal);
  if (detected === undefined || isAbsent(detected, holder)) return;
  const { convention } = forced.recognition;
  // Leftovers, such as expired permits, show that the convention does fit.
  if (detected.recognition.convention === convention || forced.leftovers !== undefined) return;
  throw new UsageError(`"${name}" exists, but does not match the convention ${convention}`, {
    code: 'wrong-type',
    hint: 'run the command without --convention to see what the record is',
  });
}

export function gone(
  backend: Backend,
  { ref, expect }: GrantRequest,
  detail: LockDetail | undefined,
  located?: string,
): LockChanged {
  const never = detail === undefined && expect === undefined;
  const what = never
    ? `no such lock on ${backend.display}`
    : `already gone: ${ref.holder ?? 'nobody'} ${ref.holder === undefined ? 'holds' : 'does not hold'} it`;
  const next =
    detail?.leftovers === undefined
      ? 'list the locks with `fencepost ls`'
      : '`fencepost clean` removes expired entries and notifies waiters';
  return new LockChanged(`"${ref.name}": ${what}`, {
    code: 'already-gone',
    hint: `nothing was deleted; ${located ?? next}`,
  });
}
