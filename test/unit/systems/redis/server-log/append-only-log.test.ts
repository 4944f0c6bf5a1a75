import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { serverLog } from '../../../../../src/systems/redis/server-log/append-only-log.ts';
import { resp } from '../../../../helpers/server-log-bytes.ts';
import { folderWith, forDamagedCopies, readLog } from '../../../../helpers/server-logs.ts';

const epochSeconds = 1_800_000_000;
const at = (second: number): string => `#TS:${epochSeconds + second}\r\n`;
const iso = (second: number): string => new Date((epochSeconds + second) * 1000).toISOString();
const set = (owner: string, untilSecond = 30): string =>
  resp('SET', 'lock:a', owner, 'PXAT', (epochSeconds + untilSecond) * 1000);
const del = resp('DEL', 'lock:a');
const multi = (...commands: string[]): string => resp('MULTI') + commands.join('') + resp('EXEC');
const fenced = (owner: string): string => multi(set(owner), resp('incr', 'fence:a'));
const filler = resp('SET', 'page', 'x'.repeat(300_000));
const read = (...log: string[]) =>
  readLog(serverLog, folderWith({ 'appendonly.aof': log.join('') }), 'lock:a');

describe('times and ends', () => {
  test('without annotations, a DEL is a release or an expiry, and only the lease has a time', () => {
    const renewal = resp('PEXPIREAT', 'lock:a', (epochSeconds + 40) * 1000);
    const { records, from, to } = read(set('one'), renewal, del);
    expect(records).toMatchObject([{ grantedAt: { kind: 'unknown' }, leaseUntil: iso(40) }]);
    expect(records[0]?.ended).toEqual({ how: 'lease-ended-or-deleted' });
    expect([from, to]).toEqual([undefined, undefined]);
  });

  test.each([
    [10, 'released-or-deleted', 10],
    [29, 'lease-ended-or-deleted', 29],
    [30, 'lease-ended-or-deleted', 30],
    [50, 'expired', 30],
  ])('a DEL at %i s of a lease of 30 s is %s', (second, how, endSecond) => {
    const [{ ended } = {}] = read(at(0), set('one'), at(second), del).records;
    expect(ended?.how).toBe(how);
    expect(Date.parse(ended && 'at' in ended ? (ended.at ?? '') : '')).toBe(
      Date.parse(iso(endSecond)),
    );
  });

  test('an annotation from before a restart dates no later grant', () => {
    const select = resp('SELECT', 0);
    const { records, to } = read(at(0), select, set('one'), del, select, set('two'));
    expect(records.map(({ grantedAt }) => grantedAt.kind)).toEqual(['known', 'unknown']);
    expect(to).toBeUndefined();
  });

  test('the same value renews a hold, unless the key was deleted in between', () => {
    expect(read(set('1'), set('1', 40), multi(del, set('1')), set('2')).rows).toEqual([
      '1 none lease-ended-or-deleted',
      '1 none replaced',
      '2 none unknown',
    ]);
  });
});

describe('tokens', () => {
  test('counts every earlier write to the counter, and lists no grant twice', () => {
    const before = [resp('SET', 'fence:a', 40), set('plain'), del, filler, resp('INCR', 'fence:a')];
    expect(read(...before, fenced('one')).rows).toEqual([
      'plain none lease-ended-or-deleted',
      'one 42 unknown',
    ]);
  });

  test.each([
    ['in a separate request', set('one') + resp('INCR', 'fence:a'), 'none'],
    ['beside another', multi(set('one'), resp('INCR', 'x'), resp('INCR', 'y')), 'unknown'],
    ['beside a statistic', multi(set('one'), resp('INCRBY', 'n', 5), resp('INCR', 'fence')), '1'],
    ['in a hash', resp('HSET', 'f', 'a', 6) + multi(set('one'), resp('HINCRBY', 'f', 'a', 1)), '7'],
  ])('a counter that is raised %s', (_, log, token) => {
    expect(read(log).rows).toEqual([`one ${token} unknown`]);
  });

  test('an increment without its base has no token', () => {
    const folder = folderWith({ 'appendonly.aof.7.incr.aof': fenced('one') });
    const { rows, problems } = readLog(serverLog, folder, 'lock:a');
    expect(rows).toEqual(['one unknown unknown']);
    expect(problems).toEqual([expect.stringContaining('base file is missing')]);
  });

  test('the attempts on a counting lock are no owners', () => {
    const attempt = resp('INCR', 'lock:a');
    expect(read(attempt, attempt, del).rows).toEqual(['? none released-or-deleted']);
  });
});

test('masks a secret in an owner', () => {
  expect(read(set('host=a password=hunter2')).rows.join()).not.toContain('hunter2');
});

test('reports a script whose effect the log does not show', () => {
  const { problems } = read(set('one'), resp('EVAL', 'return 1', 1, 'lock:a'));
  expect(problems).toEqual([expect.stringContaining('EVAL')]);
});

describe('files', () => {
  const manifest = [
    'a.1.incr.aof seq 1 type h',
    'a.2.base.aof seq 2 type b',
    'a.2.incr.aof seq 2 type i',
    'a.10.incr.aof seq 10 type i',
  ];
  const parts = {
    'a.manifest': manifest.map((line) => `file ${line}\n`).join(''),
    'a.1.incr.aof': set('old') + del,
    'a.2.base.aof': at(0) + resp('SET', 'lock:a', 'one'),
    'a.2.incr.aof': del + set('two'),
    'a.10.incr.aof': del,
  };

  test.each(['', 'a.manifest', 'a.10.incr.aof'])(
    '"%s" leads to the files of the manifest',
    (name) => {
      const { rows, records } = readLog(serverLog, join(folderWith(parts), name), 'lock:a');
      expect(rows).toEqual(['one unknown released-or-deleted', 'two none lease-ended-or-deleted']);
      expect(records[0]?.grantedAt.kind).toBe('partial');
    },
  );

  test('names a missing file', () => {
    const folder = folderWith(parts);
    rmSync(join(folder, 'a.2.incr.aof'));
    expect(() => readLog(serverLog, folder, 'lock:a')).toThrow(/"a.2.incr.aof", which is missing/);
  });

  test('reads a log that grows, and that a rewrite deletes, as it was at the start', () => {
    const file = join(folderWith({ 'a.aof': filler + fenced('one') + del }), 'a.aof');
    const records = [];
    for (const batch of serverLog.open(file, { name: parseText('lock:a') }, {})?.batches ?? []) {
      records.push(...batch);
      appendFileSync(file, fenced('two'));
      rmSync(file);
    }
    expect(records).toMatchObject([{ owner: { value: 'one' }, fence: { token: 1n } }]);
  });

  test('a transaction without its EXEC has no effect', () => {
    const { rows, notes, problems } = read(fenced('one'), del, fenced('two').slice(0, -3));
    expect(rows).toEqual(['one 1 lease-ended-or-deleted']);
    expect(notes[0]).toContain('cut off or still being written');
    expect(problems).toEqual([]);
  });

  test('names the byte at which the damage begins', () => {
    const { rows, problems } = read(set('one'), 'garbage', del);
    expect(rows).toEqual(['one none unknown']);
    expect(problems).toEqual([expect.stringContaining(`from byte ${set('one').length}:`)]);
  });

  test('no damage crashes, and a cut log has the first grants', () => {
    const log = [0, 1, 2, 3].map((second) => at(second) + fenced(`w${second}`) + del).join('');
    const folder = folderWith({ 'a.aof': log });
    const reread = () => readLog(serverLog, folder, 'lock:a');
    forDamagedCopies(join(folder, 'a.aof'), reread, ({ records, problems }, how) => {
      if (how !== 'cut') return;
      expect(problems).toEqual([]);
      for (const [index, record] of records.entries())
        expect(record).toMatchObject({
          owner: { value: `w${index}` },
          fence: { token: BigInt(index + 1) },
        });
    });
  });
});
