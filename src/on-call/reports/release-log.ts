/** Recorded releases as rows and as JSON. */
import type { AuditRecord } from '../../locks/model/audit-record.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import type { Column } from '../../base/platform/terminal/table.ts';

export function auditColumns(paint: Paint): readonly Column<AuditRecord>[] {
  return [
    { title: 'LOG', cell: ({ place }) => place },
    { title: 'TIME', cell: ({ at }) => `${at.slice(11, 19)}Z`, dropRank: 2 },
    { title: 'LOCK', cell: ({ lock }) => lock, shrinkTo: 12, cutRank: 1, cut: 'middle' },
    {
      title: 'OUTCOME',
      cell: ({ outcome }) => outcome ?? 'NOT RECORDED',
      paint: (text, { outcome }) =>
        outcome === 'released' || outcome === 'taken-over-by' ? paint.good(text) : paint.warn(text),
    },
    { title: 'WAS', cell: ({ owners }) => owners.join(', ') || '?', shrinkTo: 12, dropRank: 3 },
    {
      title: 'BY',
      cell: ({ user, host }) => `${user ?? '?'}@${host ?? '?'}`,
      shrinkTo: 8,
      dropRank: 1,
    },
    { title: 'REASON', cell: ({ reason }) => reason ?? 'none', shrinkTo: 8 },
  ];
}

/** Fields that the log does not contain are null. A null outcome is unknown. */
export function auditRecordJson(record: AuditRecord): object {
  const { fence, outcome, user, host, target, expect, reason, ...rest } = record;
  return {
    ...rest,
    fence: fence ?? null,
    outcome: outcome ?? null,
    user: user ?? null,
    host: host ?? null,
    target: target ?? null,
    expect: expect ?? null,
    reason: reason ?? null,
    holderStopped: record.holderStopped ?? null,
  };
}
