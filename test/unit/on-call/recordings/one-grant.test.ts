/** From polls, through a recording, to the rows of `history`. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import type { FenceRecord } from '../../../../src/locks/model/fence.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { readRecording } from '../../../../src/on-call/recordings/read-recording.ts';
import { withRecorded } from '../../../../src/on-call/recordings/recorded-grants.ts';
import { recordedLock } from '../../../../src/on-call/recordings/recorded-holds.ts';
import { WatchRecorder } from '../../../../src/on-call/recordings/recorder.ts';
import { applyPoll } from '../../../../src/on-call/watch/changes.ts';
import { copyMemory, nothingSeen } from '../../../../src/on-call/watch/observation.ts';
import { inspect, lockOf } from '../../../helpers/looks.ts';

afterEach(() => vi.useRealTimers());

type Read = { readonly lock: LockSnapshot; readonly laterCounter?: bigint } | 'free';

const read = (owner: string, fence?: bigint) => ({
  lock: lockOf({ owners: [owner], ...(fence === undefined ? {} : { fence }) }),
});
/** The lock was written between the reads of its holder and of its counter. */
const torn = (owner: string, laterCounter: bigint): Read => ({
  lock: { ...read(owner).lock, fence: { kind: 'unknown', reason: 'torn' } },
  laterCounter,
});
const onEtcd = (owner: string, lease: string): Read => ({
  lock: {
    ...lockOf({ owners: [owner], fence: 7n, source: 'create-revision' }),
    lease: { kind: 'ttl', ttlMs: 9000, grantedMs: known(9000), id: parseText(lease) },
  },
});
const holding = (owner: string, token: bigint, source = 'counter'): FenceRecord =>
  ({
    fence: { kind: 'token', token, source },
    owner: known(parseText(owner)),
    grantedAt: unknown('not stored'),
    ended: { how: 'holding' },
    source: 'server',
  }) as FenceRecord;

/** Each list of reads is that of one recorder. Every read follows three writes. */
async function rows(server: readonly FenceRecord[], ...recorders: readonly (readonly Read[])[]) {
  const folder = await mkdtemp(join(tmpdir(), 'fencepost-grants-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'locks.jsonl');
  let atMs = 0;
  for (const reads of recorders) {
    const { target, at } = inspect((atMs += 5000), []);
    vi.setSystemTime(at);
    const recorder = await WatchRecorder.open(file, { tool: 'test', targets: [target] });
    const memory = copyMemory(nothingSeen);
    for (const one of reads) {
      const { lock, laterCounter } = one === 'free' ? { lock: undefined } : one;
      const written = { count: 3, between: 2, earliestMs: atMs, latestMs: atMs, laterCounter };
      const writes = new Map(lock && [[lock.ref.name, written]]);
      const poll = inspect((atMs += 100), lock ? [lock] : [], { writes });
      vi.setSystemTime(poll.at);
      recorder.add(applyPoll(memory, poll), poll.at);
    }
    await recorder.close();
  }
  return withRecorded(server, recordedLock(await readRecording(file, () => true))).map(
    ({ owner, fence, ended }) =>
      `${'value' in owner ? owner.value : '?'} ${'token' in fence ? fence.token : '-'}${ended.how === 'holding' ? ' holding' : ''}`,
  );
}

test.each<[string, Read[], string[]]>([
  ['in a hold', [read('A', 7n), torn('A', 7n), torn('A', 7n), read('A', 7n), 'free'], ['A 7']],
  ['at its start', ['free', torn('A', 7n), torn('A', 7n), read('A', 7n), 'free'], ['A 7']],
  ['between two grants', [read('A', 7n), torn('A', 8n), read('A', 8n), 'free'], ['A 7', 'A 8']],
  ['as the only read', [read('A', 7n), 'free', torn('A', 8n), 'free'], ['A 7', 'A 8']],
  ['before a later grant', [read('A', 7n), torn('B', 9n), read('C', 9n)], ['A 7', 'B -', 'C 9']],
])('a read without a certain token %s', async (_, reads, expected) => {
  expect(await rows([], reads)).toEqual(expected);
});

test('the current grant is one row, even if its token was not recorded', async () => {
  expect(await rows([holding('A', 7n)], ['free', torn('A', 7n)])).toEqual(['A 7 holding']);
});

test('each reader of a shared lock is one row, even if they have one owner value', async () => {
  const readers = (fence: bigint, ...records: string[]): Read => ({
    lock: {
      ...lockOf({ mode: 'shared', fence, source: 'create-revision' }),
      holders: known(
        records.map((record) => ({
          ...{ owner: parseText('host'), record: parseText(record) },
          ...{ place: unknown('none'), holds: 1 },
        })),
      ),
    },
  });
  const both = readers(7n, 'a', 'b');
  expect(await rows([holding('host', 7n), holding('host', 8n)], [both])).toEqual([
    'host 7 holding',
    'host 8 holding',
  ]);
  expect(await rows([], [both, readers(8n, 'b'), 'free'])).toEqual(['host 7', 'host 8']);
});

test('a new value is a new grant only if it has another lease', async () => {
  const proclaimed = [onEtcd('v1', 'a'), onEtcd('v2', 'a')];
  expect(await rows([holding('v2', 7n, 'create-revision')], proclaimed)).toEqual(['v2 7 holding']);
  expect(await rows([], [...proclaimed, 'free'])).toEqual(['v1 7']);
  expect(await rows([], [onEtcd('v1', 'a'), onEtcd('v2', 'b')])).toEqual(['v1 7', 'v2 7']);
});

test('a restart of the recorder neither splits a hold nor joins two', async () => {
  expect(await rows([], [read('A')], [read('A')])).toEqual(['A -']);
  expect(await rows([], [read('A')], ['free', read('A')])).toEqual(['A -', 'A -']);
});
