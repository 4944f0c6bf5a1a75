/** Lets `release` continue the observation that `show` has just made, instead of repeating it. */
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { formatDuration } from '../../domain/duration.ts';
import { parseJson } from '../../domain/json.ts';
import { known, unknown, valueOf } from '../../domain/known.ts';
import type { RenewalSample } from '../../domain/lock/lease.ts';
import type { LockDetail, LockSnapshot } from '../../domain/lock/lock.ts';
import { makeFolder } from '../../platform/files/make-folder.ts';
import { auditLogFile } from './audit-log-file.ts';
import { ttlMsOf } from './deadline.ts';

const savedShape = z.object({
  grant: z.string(),
  /** The last reading, by the wall clock. */
  atMs: z.number(),
  ttlMs: z.number(),
  windowMs: z.number(),
  neededMs: z.number().optional(),
  mayBeFixedLease: z.literal(true).optional(),
});

const maxAgeMs = 120_000;
/** Covers TTLs in whole seconds. After `minWindowMs` of silence, a renewal moves the deadline by more. */
const toleranceMs = 1500;
const minWindowMs = 3000;

export function observationFile(env: Readonly<Record<string, string | undefined>>): string {
  return join(dirname(auditLogFile(env)), 'last-observation.json');
}

function grantOf({ server, identity, recognition, lease }: LockSnapshot): string {
  const parts = [
    server.endpoint,
    valueOf(server.role),
    identity?.expect,
    recognition.convention,
    lease.kind === 'ttl' && lease.epoch,
  ];
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex');
}

/** The file only saves time, so a failure to write it is ignored. */
export async function saveObservation(
  file: string,
  lock: LockDetail,
  sample: RenewalSample,
): Promise<void> {
  const { outcome, windowMs, observations, neededMs, mayBeFixedLease } = sample;
  const last = observations.at(-1);
  // A Redlock can be renewed on a minority of its servers without a change of its TTL.
  if (
    outcome !== 'not-renewed' ||
    windowMs < minWindowMs ||
    last?.ttlMs === undefined ||
    lock.copies !== undefined
  )
    return;
  const atMs = Date.now() - (performance.now() - last.atMs);
  // A schedule that rests on --convention may not apply to the release.
  const saved = {
    grant: grantOf(lock),
    atMs,
    ttlMs: last.ttlMs,
    windowMs,
    neededMs: lock.recognition.confidence === 'high' ? valueOf(neededMs) : undefined,
    mayBeFixedLease,
  };
  try {
    makeFolder(dirname(file), 0o700);
    await writeFile(file, JSON.stringify(saved), { mode: 0o600 });
  } catch {
    // `release` then observes the lease itself.
  }
}

/** Undefined unless the grant is the same. Its deadline shows whether it was renewed in between. */
export async function continueObservation(
  file: string,
  lock: LockSnapshot,
): Promise<RenewalSample | undefined> {
  const saved = savedShape.safeParse(parseJson(await readFile(file, 'utf8').catch(() => ''))).data;
  const ttlMs = ttlMsOf(lock);
  if (saved?.grant !== grantOf(lock) || ttlMs === undefined || ttlMs <= 0) return undefined;
  const elapsedMs = Date.now() - saved.atMs;
  const extendedMs = ttlMs - (saved.ttlMs - elapsedMs);
  if (elapsedMs > maxAgeMs || extendedMs < -toleranceMs) return undefined;
  const windowMs = saved.windowMs + elapsedMs;
  return {
    windowMs,
    neededMs:
      saved.neededMs === undefined
        ? unknown('the client’s renewal schedule is unknown')
        : known(saved.neededMs),
    ...(saved.mayBeFixedLease && { mayBeFixedLease: true }),
    observations: [],
    ...(extendedMs > toleranceMs
      ? { renewals: known(1), outcome: 'renewed', note: 'renewed since `show` watched it' }
      : {
          renewals: known(0),
          outcome: 'not-renewed',
          note: `no renewal in the ${formatDuration(windowMs)} since \`show\` began to watch`,
        }),
  };
}
