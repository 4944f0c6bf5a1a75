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

/** Two reads of an apparent lock, followed by the same successful write from each instance. */
export function checkThenSet({ requests }: TrialRecord): readonly RecordedRequest[] {
  const uses = requests.filter(
    ({ role, text, rerun }) => role === 'data' && rerun !== true && isApparentLock(text),
  );
  const writes = uses.filter((one) => one.writes && one.reply?.status === 'accepted');
  for (const [index, first] of writes.entries()) {
    const second = writes[index + 1];
    if (second?.signature !== first.signature || second.instance === first.instance) continue;
    const checks = [first, second].flatMap(
      ({ instance, atMs }) =>
        uses.findLast((one) => one.instance === instance && one.atMs < atMs) ?? [],
    );
    const areEarly = checks.every((one) => !one.writes && one.atMs < (first.committedMs ?? 0));
    if (checks.length === 2 && areEarly && first.reply?.text === second.reply?.text)
      return [...checks, first, second];
  }
  return [];
}

export function isLockWrite({ role, writes, text }: RecordedRequest): boolean {
  return writes && (role === 'lock' || (role === 'data' && isApparentLock(text)));
}

export function heldAt(sections: readonly Section[], atMs: number): readonly Section[] {
  return sections.filter(({ fromMs, toMs = Infinity }) => fromMs <= atMs && atMs < toMs);
}
