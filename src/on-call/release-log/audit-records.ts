/**
 * Pairs each intent in the release log with its outcome. The file is untrusted, so all text is
 * escaped again.
 */
import { z } from 'zod';
import type { AuditRecord } from '../../locks/model/audit-record.ts';
import { parseText } from '../../base/domain/text.ts';
import { fenceShape } from '../captures/lock-shape.ts';
import type { AuditLine } from './audit-log.ts';

const word = z.string().transform(parseText).optional().catch(undefined);
const holders = z.object({ value: z.array(z.object({ owner: z.string() })) });
const intentShape = z.object({
  user: word,
  host: word,
  target: word,
  expect: word,
  reason: word,
  holderStopped: word,
  holder: word,
  holders: holders.optional().catch(undefined),
  fence: fenceShape.optional().catch(undefined),
  overrides: z.record(z.string(), z.string().transform(parseText)).catch({}),
});

/** Returns all started releases, oldest first, each with the position that `release` printed. */
export function auditRecords(lines: readonly AuditLine[]): readonly AuditRecord[] {
  const records: AuditRecord[] = [];
  const indexByIntent = new Map<string | undefined, number>();
  for (const line of lines) {
    if (line.kind === 'intent') {
      indexByIntent.set(line.place, records.length);
      records.push(toRecord(line));
      continue;
    }
    // The verification of a bulk release can add a second outcome, which replaces the first.
    const at = indexByIntent.get(line.intent) ?? -1;
    const record = records[at];
    if (record === undefined) continue;
    records[at] = { ...record, place: line.place, outcome: parseText(line.outcome ?? 'unknown') };
  }
  return records;
}

function toRecord(line: AuditLine): AuditRecord {
  const { holder, holders: seen, fence, overrides, ...words } = intentShape.parse(line);
  return {
    place: line.place,
    at: parseText(line.at),
    lock: parseText(line.lock),
    outcome: undefined,
    owners:
      holder === undefined ? (seen?.value ?? []).map(({ owner }) => parseText(owner)) : [holder],
    fence,
    user: words.user,
    host: words.host,
    target: words.target,
    expect: words.expect,
    reason: words.reason,
    holderStopped: words.holderStopped,
    overrides: Object.fromEntries(
      Object.entries(overrides).map(([guard, reason]) => [parseText(guard), reason]),
    ),
  };
}
