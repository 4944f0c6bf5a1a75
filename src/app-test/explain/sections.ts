/** The times during which an instance held a lock, or seemed to. */
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { RecordedGrant, RecordedRequest, TrialRecord } from '../engine/record.ts';
import { isSchemaChange } from '../instance/profile.ts';
import { isApparentLock } from '../lock/apparent-locks.ts';

export interface Section extends RecordedGrant {
  /** It is inferred from the text of requests. */
  readonly apparent?: true;
}

const releaseWord = /unlock|release|^(?:del|delete|unlink)\b/i;

export function sectionsOf(
  { grants, requests }: TrialRecord,
  name: InstanceName,
): readonly Section[] {
  if (grants.length > 0) return grants.filter(({ instance }) => instance === name);
  const own = requests.filter(({ instance, rerun }) => instance === name && rerun !== true);
  const uses = own.filter((one) => isLockWrite(one) && one.reply?.status === 'accepted');
  const firstWriteMs = own.find(
    (one) => one.role === 'data' && one.writes && !isLockWrite(one) && !isSchemaChange(one.text),
  )?.atMs;
  const acquire = uses.findLast(
    ({ text, atMs }) => !releaseWord.test(text) && atMs < (firstWriteMs ?? Infinity),
  );
  if (acquire === undefined) return [];
  const release = uses.find(
    ({ atMs, signature }) => atMs > acquire.atMs && signature !== acquire.signature,
  );
  const end = release && ({ toMs: release.atMs, end: 'released' } as const);
  return [{ instance: name, name: 'its lock', fromMs: acquire.atMs, ...end, apparent: true }];
}

export function isLockWrite({ role, writes, text }: RecordedRequest): boolean {
  return writes && (role === 'lock' || (role === 'data' && isApparentLock(text)));
}

export function heldAt(sections: readonly Section[], atMs: number): readonly Section[] {
  return sections.filter(({ fromMs, toMs = Infinity }) => fromMs <= atMs && atMs < toMs);
}
