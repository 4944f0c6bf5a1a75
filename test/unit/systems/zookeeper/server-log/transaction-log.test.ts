import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { serverLog } from '../../../../../src/systems/zookeeper/server-log/transaction-log.ts';
import {
  txn,
  txnLogHeader,
  txnRecord,
  type TxnBody,
} from '../../../../helpers/server-log-bytes.ts';
import { folderWith, forDamagedCopies, readLog } from '../../../../helpers/server-logs.ts';

type Step = readonly [sessionId: number, body: TxnBody, cxid?: number];

const timeOf = (zxid: number): number => 1_800_000_000_000 + (zxid % 2 ** 32) * 1000;
const iso = (zxid: number): string => new Date(timeOf(zxid)).toISOString();
const node = (sequence: number, kind = 'lock'): string => `/l/${kind}-000000000${sequence}`;
const enter = (session: number, kind = 'lock'): Step => [
  session,
  txn.create(node(session, kind), `w${session}`),
];
const leave = (session: number, kind = 'lock'): Step => [session, txn.delete(node(session, kind))];
const parent: Step = [1, txn.createContainer('/l')];

function logOf(steps: readonly Step[], firstZxid = 1): Buffer {
  const records = steps.map(([sessionId, body, cxid = 7], at) =>
    txnRecord({ sessionId, cxid, zxid: firstZxid + at, timeMs: timeOf(firstZxid + at) }, body),
  );
  return Buffer.concat([txnLogHeader, ...records]);
}

const preallocated = (log: Buffer): Buffer => Buffer.concat([log, Buffer.alloc(500)]);
const readFiles = (files: Record<string, Buffer>) => readLog(serverLog, folderWith(files), '/l');
const read = (...steps: Step[]) => readFiles({ 'log.1': preallocated(logOf(steps)) });

describe('grants', () => {
  test('a waiter is granted when its predecessor leaves, and one that gave up never is', () => {
    const log = read(parent, enter(1), enter(2), enter(3), enter(4), leave(2), leave(1));
    expect(log.rows).toEqual(['w1 2 released', 'w3 4 unknown', 'w4 unknown waiting']);
    expect(log.records[1]).toMatchObject({ grantedAt: { value: iso(7) }, session: '0x3' });
    expect(log).toMatchObject({ from: iso(1), to: iso(7), problems: [], notes: [] });
  });

  test.each<[string, Step]>([
    ['released', leave(1)],
    ['deleted', [9, txn.delete(node(1))]],
    ['expired', [1, txn.closeSession(node(1)), 0]],
    ['expired', [1, txn.closeSessionWithoutPaths(), 0]],
    ['session-closed', [1, txn.closeSession(node(1))]],
  ])('an end that is %s', (how, end) => {
    const { records } = read(parent, enter(1), end, [0, txn.deleteContainer('/l')]);
    expect(records.map(({ ended }) => ended)).toEqual([{ how, at: iso(3) }]);
  });

  test('readers share the lock, and a writer waits for all of them', () => {
    const queue = [enter(1, 'read'), enter(2, 'read'), enter(3, 'write'), enter(4, 'read')];
    const { records } = read(
      parent,
      ...queue,
      leave(2, 'read'),
      leave(1, 'read'),
      leave(3, 'write'),
    );
    expect(records).toMatchObject(
      [2, 3, 7, 8].map((zxid, at) => ({
        owner: { value: `w${at + 1}` },
        grantedAt: { value: iso(zxid) },
      })),
    );
  });

  test('a multi counts as a whole, or not at all', () => {
    const failed = txn.multi(txn.create('/l', 'failed'), txn.error());
    const swap = txn.multi(txn.delete('/l'), txn.create('/l', 'two'));
    const { rows } = read([1, failed], [1, txn.create('/l', 'one')], [2, swap]);
    expect(rows).toEqual(['one 2 deleted', 'two 3 unknown']);
  });

  test('a persistent parent is no holder, and a longer name is another lock', () => {
    const others: Step[] = [
      [1, txn.create('/l', '10.0.0.7', false)],
      [5, txn.create('/l2', 'x')],
    ];
    expect(read(...others, enter(1), leave(1)).rows).toEqual(['w1 3 released']);
  });
});

describe('an incomplete log', () => {
  test('a waiter behind a node that is older than the log is granted only after it', () => {
    const { rows, records, problems } = readFiles({ 'log.a': logOf([enter(2), leave(1)], 10) });
    expect(rows).toEqual(['? unknown released-or-deleted', 'w2 10 unknown']);
    expect(records[1]).toMatchObject({
      grantedAt: { value: iso(11) },
      flags: [expect.any(String)],
    });
    expect(problems).toEqual([expect.stringContaining('snapshot')]);
  });

  test('a parent that the log creates has no older children', () => {
    expect(readFiles({ 'log.a': logOf([parent, enter(1)], 10) }).problems).toEqual([]);
  });

  test.each([
    [0x2_0000_0001, 'released', 0],
    [0x2_0000_0005, 'unknown', 1],
    [9, 'unknown', 1],
  ])('a second file that begins at zxid %i', (zxid, how, gaps) => {
    const { records, problems } = readFiles({
      'log.1': logOf([parent, enter(1)]),
      [`log.${zxid.toString(16)}`]: logOf([leave(1)], zxid),
    });
    expect(records[0]?.ended.how).toBe(how);
    expect(problems.filter((one) => one.includes('missing between'))).toHaveLength(gaps);
  });

  test.each([(log: Buffer) => log, preallocated])('the last record is half written', (pad) => {
    const log = readFiles({ 'log.1': pad(logOf([parent, enter(1), leave(1)]).subarray(0, -20)) });
    expect(log).toMatchObject({ rows: ['w1 2 unknown'], problems: [], to: iso(2) });
    expect(log.notes).toEqual([expect.stringContaining('cut off or still being written')]);
  });

  test('damage changes no grant, and is reported unless it only shortens the log', () => {
    const steps = [parent, ...[1, 2, 3, 4].flatMap((one) => [enter(one), leave(one)])];
    const folder = folderWith({ 'log.1': logOf(steps) });
    const reread = () => readLog(serverLog, folder, '/l');
    forDamagedCopies(join(folder, 'log.1'), reread, ({ records, problems, notes, to }, how) => {
      for (const [at, record] of records.entries())
        expect(record).toMatchObject({
          owner: { value: `w${at + 1}` },
          grantedAt: { value: iso(2 * at + 2) },
        });
      if (how !== 'cut' && to !== iso(steps.length))
        expect([...problems, ...notes].join()).toMatch(/unreadable from byte \d|cut off/);
    });
  });
});
