import { expect, test } from 'vitest';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import type { AuditRecord } from '../../../../src/locks/model/audit-record.ts';
import type { FenceRecord } from '../../../../src/locks/model/fence.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { withReleases } from '../../../../src/on-call/release-log/forced-releases.ts';
import {
  counterSentence,
  joinedGrants,
} from '../../../../src/on-call/lock-history/joined-grants.ts';
import { partial } from '../../../helpers/partial.ts';

const at = (seconds: number): string => new Date(seconds * 1000).toISOString();

function hold(token: bigint, fromS: number, toS: number, seen = {}): FenceRecord {
  return {
    fence: { kind: 'token', token, source: 'counter' },
    owner: known(parseText('A')),
    grantedAt: unknown('not stored'),
    seen: {
      at: at(fromS),
      afterGrant: true,
      until: at(toS),
      ended: true,
      endedInGap: false,
      ...seen,
    },
    ended: { how: 'released-or-deleted', at: at(toS) },
    source: 'recording',
  };
}

function endsWith(records: readonly FenceRecord[], atS: number, outcome = 'released') {
  const release = partial<AuditRecord>({ at: at(atS), outcome, owners: ['A'] });
  return withReleases(records, [release]).map(({ ended }) => ended.how === 'force-released');
}

test('a release marks the hold of its time, or becomes a record of its own', () => {
  const holds = [hold(1n, 0, 10), hold(2n, 11, 20)];
  expect(endsWith(holds, 9.9)).toEqual([true, false]);
  expect(endsWith(holds, 19.9)).toEqual([false, true]);
  expect(endsWith(holds, 60)).toEqual([false, false, true]);
});

test('a release marks nothing if its outcome or its hold is not known', () => {
  expect(endsWith([hold(1n, 0, 10)], 9.9, 'unknown')).toEqual([false]);
  expect(endsWith([hold(1n, 0, 10), hold(2n, 11, 20)], 10.5)).toEqual([false, false]);
});

test('a duration is exact only if both ends were observed', () => {
  const holds = [
    hold(1n, 0, 1, { afterGrant: false }),
    hold(2n, 1, 3),
    hold(3n, 3, 9, { endedInGap: true }),
  ];
  const grants = joinedGrants(holds, {
    hasCounter: true,
    anomalies: [],
    polled: [{ from: at(0), to: at(0.5) }],
    nowMs: 0,
  });
  expect(grants.map(({ approximate }) => approximate)).toEqual([true, undefined, undefined]);
  expect(grants.map(({ heldForMs }) => heldForMs)).toMatchObject([
    { kind: 'partial', value: 1000 },
    { kind: 'known', value: 2000 },
    { kind: 'unknown' },
  ]);
});

test('tokens are compared with each other and with the counter', () => {
  const holds = [hold(7n, 0, 1), hold(3n, 1, 2)];
  const grants = joinedGrants(holds, { hasCounter: true, anomalies: [], polled: [], nowMs: 0 });
  expect(grants.map(({ fellFrom }) => fellFrom)).toEqual([undefined, 7n]);
  expect(counterSentence(3n, holds)).toBeUndefined();
  expect(counterSentence(9n, holds)).toContain('after token 3');
  expect(counterSentence(1n, holds)).toContain('below');
});

test('a release that etcd has compacted away comes before the grants that it still has', () => {
  const fence = (token: bigint) => ({ kind: 'token', token, source: 'create-revision' }) as const;
  const kept: FenceRecord = {
    fence: fence(7n),
    owner: known(parseText('A')),
    grantedAt: unknown('not stored'),
    ended: { how: 'deleted' },
    source: 'etcd revisions',
  };
  const release = partial<AuditRecord>({
    at: at(1),
    outcome: 'released',
    owners: ['A'],
    fence: fence(4n),
  });
  expect(withReleases([kept], [release])).toMatchObject([{ fence: fence(4n) }, kept]);
});
