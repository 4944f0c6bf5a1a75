import { expect, test } from 'vitest';
import type { FenceRecord } from '../../../../src/locks/model/fence.ts';
import { known, unknown, valueOf } from '../../../../src/base/domain/known.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { withRecorded } from '../../../../src/on-call/recordings/recorded-grants.ts';
import type { RecordedHold } from '../../../../src/on-call/recordings/recorded-holds.ts';

const target = stringToText('redis://127.0.0.1:6379');
const time = (second: number): string => new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString();

function hold(owner: string, fence: bigint | undefined, from: number, to?: number): RecordedHold {
  return {
    ...{ target, lock: stringToText('a'), convention: 'plain', owner: stringToText(owner), fence },
    ...{ seenAt: time(from), sawGrant: true, lowest: undefined },
    end: to === undefined ? undefined : { at: time(to), how: 'before-its-lease', by: 'freed' },
    watchedUntil: time(to ?? 59),
  };
}

function record(owner: string, token: bigint, ended: FenceRecord['ended']): FenceRecord {
  return {
    fence: { kind: 'token', token, source: 'create-revision' },
    owner: known(stringToText(owner)),
    grantedAt: unknown('etcd does not store timestamps for revisions'),
    ended,
    source: 'etcd revisions',
  };
}

test("merges the recording into the server's grants and prepends older grants", () => {
  const server = [
    record('B', 8n, { how: 'lease-ended-or-deleted' }),
    record('C', 9n, { how: 'holding' }),
  ];
  const joined = withRecorded(server, {
    holds: [hold('A', 7n, 0, 2), hold('B', 8n, 2, 4), hold('C', 9n, 4)],
    anomalies: [],
  });
  expect(
    joined.map(({ owner, grantedAt, seen, ended, source }) => [
      valueOf(owner),
      valueOf(grantedAt) ?? `seen ${seen?.at ?? ''}`,
      ended.how,
      source,
    ]),
  ).toEqual([
    ['A', `seen ${time(0)}`, 'released-or-deleted', 'recording'],
    ['B', `seen ${time(2)}`, 'released-or-deleted', 'etcd revisions, recording'],
    ['C', `seen ${time(4)}`, 'holding', 'etcd revisions, recording'],
  ]);
});

test('the same token with two owners gives two grants', () => {
  const joined = withRecorded([record('B', 8n, { how: 'holding' })], {
    holds: [hold('A', 8n, 0, 2), hold('B', 8n, 2)],
    anomalies: [],
  });
  expect(joined.map(({ owner }) => valueOf(owner))).toEqual(['A', 'B']);
});

test('flags a grant with a late renewal and a decreased token', () => {
  const late = { at: time(3), ttlMs: 3000, fullMs: 30_000, late: true };
  const joined = withRecorded([], {
    holds: [hold('A', 9n, 0, 2), { ...hold('B', 3n, 2), lowest: late }],
    anomalies: [
      {
        ...{ kind: 'fence-fell', recorder: stringToText('r'), seq: 3, at: time(2), target },
        ...{ lock: stringToText('lock:a'), convention: stringToText('plain'), afterGap: false },
        ...{ fence: 3n, owner: stringToText('B'), oldFence: 9n, oldOwner: stringToText('A') },
      },
    ],
  });
  expect(joined.map(({ flags }) => flags)).toEqual([
    undefined,
    [
      'fencing token decreased from 9 of A to 3 of B: a resource may accept writes from a stale holder',
      `renewed late: 3s of 30s before a renewal at ${time(3)}, under a third of the lease`,
    ],
  ]);
});

test('reports an unobserved end of a grant as unknown', () => {
  const [only] = withRecorded([], { holds: [hold('A', 7n, 0)], anomalies: [] });
  expect(only?.ended).toEqual({
    how: 'unknown',
    reason: `still held at the last poll, ${time(59)}`,
  });
});

test("keeps both the server's grant time and the poll time", () => {
  const known8 = { ...record('B', 8n, { how: 'holding' }), grantedAt: known(time(1)) };
  const [joined] = withRecorded([known8], { holds: [hold('B', 8n, 2)], anomalies: [] });
  expect(joined?.grantedAt).toEqual(known(time(1)));
  expect(joined?.seen?.at).toBe(time(2));
});

const beforeReset = [hold('A', 7n, 0, 2), hold('B', 8n, 2, 4)];

test.each([
  ['continued', [...beforeReset, hold('C', 1n, 6, 8), hold('D', 2n, 8)]],
  ['missed a grant', [...beforeReset, hold('D', 2n, 8)]],
  ['stopped', beforeReset],
])('grants stay in time order when tokens decrease and the recording %s', (_name, holds) => {
  const server = [record('C', 1n, { how: 'deleted' }), record('D', 2n, { how: 'holding' })];
  const joined = withRecorded(server, { holds, anomalies: [] });
  expect(joined.map(({ owner }) => valueOf(owner))).toEqual(['A', 'B', 'C', 'D']);
});

test('an owner that receives the same token after a reset has two grants', () => {
  const holds = [hold('A', 1n, 0, 2), hold('B', 2n, 2, 4), hold('A', 1n, 6)];
  const joined = withRecorded([record('A', 1n, { how: 'holding' })], { holds, anomalies: [] });
  expect(joined.map(({ seen }) => seen?.at)).toEqual([time(0), time(2), time(6)]);
});
