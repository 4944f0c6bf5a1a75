/** Lock history on etcd, with compaction before and during the read. */
import type { Etcd3 } from 'etcd3';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { Backend } from '../../../../src/locks/backend.ts';
import type { FenceRecord } from '../../../../src/locks/model/fence.ts';
import { valueOf, type Known } from '../../../../src/base/domain/known.ts';
import { parseText, stringToText, type Text } from '../../../../src/base/domain/text.ts';
import { fencepost } from '../../../helpers/fencepost.ts';
import { useLab } from '../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../../locks/backend/subject.ts';
import { countingRelay, type CountingRelay } from './etcd-relay.ts';
import { bytes, enter, openTarget, rawEtcd, type EtcdGrant } from './etcd-seeder.ts';

const lab = useLab({ system: 'etcd' });
let raw: Etcd3;
let relay: CountingRelay;
let backend: Backend;
let count = 0;
let name: Text;

beforeAll(() => {
  raw = rawEtcd(lab.target);
});
beforeEach(async () => {
  count += 1;
  name = parseText(`/jobs/lock-${count}`);
  relay = await countingRelay(lab.target);
  backend = await openTarget(relay.url);
});
afterEach(async () => {
  await backend.close();
  await relay.close();
});
afterAll(() => {
  raw.close();
});

interface Past {
  readonly holds: readonly string[];
  readonly complete: Known<string>;
}

/** Reads the history and formats each grant as `owner how`. */
async function past(): Promise<Past> {
  const history = backend.history({ name }, forever);
  const records: readonly FenceRecord[] = await collect(history.records);
  return {
    holds: records.map(({ owner, ended }) =>
      owner.kind === 'unknown' ? `? ${ended.how}` : `${owner.value} ${ended.how}`,
    ),
    complete: history.completeness(),
  };
}

/** Enters and leaves the queue; the lease outlives the key. */
async function holdOnce(owner: string): Promise<bigint> {
  const { key } = await enter(raw, name, owner, 300);
  return deleted(key);
}

async function deleted(key: Text): Promise<bigint> {
  return BigInt((await raw.kv.deleteRange({ key: bytes(key) })).header.revision);
}

async function compact(revision: bigint): Promise<void> {
  await raw.kv.compact({ revision: String(revision), physical: true });
}

describe('a history', () => {
  test('lists every holder in order, with how each grant ended', async () => {
    await holdOnce('a');
    const b = await enter(raw, name, 'b', 300);
    const c = await enter(raw, name, 'c', 300);
    await raw.leaseClient.leaseRevoke({ ID: b.lease });
    await raw.kv.put({ key: bytes(c.key), value: Buffer.from('stranger') });
    expect(await past()).toEqual({
      holds: ['a deleted', 'b lease-ended-or-deleted', 'c replaced', 'stranger holding'],
      complete: { kind: 'known', value: 'since revision 1 (never compacted)' },
    });
  });

  test('counts a key that was rewritten as one grant, and lists each of its owners', async () => {
    const { key } = await enter(raw, name, 'a', 300);
    for (const value of ['a', 'stranger'])
      await raw.kv.put({ key: bytes(key), value: Buffer.from(value) });
    const { stdout, stderr } = await fencepost(['history', name, '--target', lab.target]);
    expect(stdout).toMatch(/^\d+ +a .*\n\(rewrite\) +stranger /m);
    expect(stdout + stderr).toContain('1 grant, 1 rewrite ');
  });

  test('knows an unlock by a later use of its lease, although that has ended since', async () => {
    const { key, lease } = await enter(raw, name, 'a', 300);
    await deleted(key);
    await raw.kv.put({ key: bytes(key), value: Buffer.from('again'), lease });
    await deleted(key);
    await raw.leaseClient.leaseRevoke({ ID: lease });
    expect((await past()).holds).toEqual(['a deleted', 'again lease-ended-or-deleted']);
  });

  test('uses the create revisions as fencing tokens', async () => {
    const revisions: bigint[] = [];
    for (const owner of ['a', 'b', 'c']) revisions.push(await holdOnce(owner));
    const records = await collect(backend.history({ name }, forever).records);
    const fences = records.map(({ fence }) => (fence.kind === 'token' ? fence.token : 0n));
    expect(fences).toEqual(revisions.map((revision) => revision - 1n));
  });
});

describe('a long history', () => {
  /** Hands the lock over in one revision, and writes other keys in `gap` further revisions. */
  async function handOver(count: number, gap: number): Promise<void> {
    const put = (key: string) => raw.kv.put({ key: Buffer.from(key), value: Buffer.from(key) });
    for (let at = 0; at < count; at += 50) {
      const turn = async (): Promise<void> => {
        await raw.kv.put({ key: bytes(name), value: Buffer.from(`owner-${(owners += 1)}`) });
        for (let other = 0; other < gap; other += 1) await put('elsewhere');
      };
      await Promise.all(Array.from({ length: 50 }, turn));
    }
  }
  let owners = 0;

  test('has every grant once and in order, also if the grants become denser', async () => {
    await handOver(1_100, 1);
    await handOver(2_600, 0);
    const records = await collect(backend.history({ name }, forever).records);
    expect(new Set(records.map(({ owner }) => valueOf(owner))).size).toBe(3_700);
    expect(records).toHaveLength(3_700);
    const ends = records.flatMap(({ ended }) => ('revision' in ended ? [ended.revision] : []));
    expect(ends).toHaveLength(3_699);
    expect(ends).toEqual(ends.toSorted((a, b) => Number(a) - Number(b)));
  });

  test('ends while the lock keeps changing hands', async () => {
    await handOver(50, 0);
    const stop = new AbortController();
    const busy = (async () => {
      while (!stop.signal.aborted) await handOver(50, 0);
    })();
    const { holds } = await past().finally(() => {
      stop.abort();
    });
    await busy;
    expect(holds.length).toBeGreaterThanOrEqual(50);
  });
});

describe('a compaction before the read', () => {
  test('hides earlier grants, and the history reports its starting revision', async () => {
    await holdOnce('a');
    const b: EtcdGrant = await enter(raw, name, 'b', 300);
    const until = BigInt((await raw.kv.range({ key: bytes(b.key) })).header.revision);
    await compact(until);
    await deleted(b.key);
    await holdOnce('c');
    expect(await past()).toEqual({
      holds: ['b deleted', 'c deleted'],
      complete: { kind: 'known', value: `since revision ${until}, the last compaction` },
    });
  });

  test('of all revisions leaves only the current holder', async () => {
    await holdOnce('a');
    const b = await enter(raw, name, 'b', 300);
    await compact(BigInt((await raw.kv.range({ key: bytes(b.key) })).header.revision));
    expect((await past()).holds).toEqual(['b holding']);
  });
});

describe('a compaction during the read', () => {
  test('leaves the remaining history readable and advances its starting revision', async () => {
    await holdOnce('a');
    const until = await holdOnce('b');
    await holdOnce('c');
    relay.before('Watch', () => compact(until));
    expect(await past()).toEqual({
      holds: ['c deleted'],
      complete: { kind: 'known', value: `since revision ${until}, the last compaction` },
    });
    expect(relay.count('Watch')).toBeGreaterThan(1);
  });

  test('is reported if it follows an earlier compaction', async () => {
    const first = await holdOnce('a');
    const b = await enter(raw, name, 'b', 300);
    await deleted(b.key);
    const second = await holdOnce('c');
    await holdOnce('d');
    await compact(first);
    let compacting: Promise<void> | undefined;
    let before: number | undefined;
    relay.beforeEach('Watch', async () => {
      before ??= relay.count('Range');
      // The adapter has read the state at the first compaction. Its next watch starts there.
      if (relay.count('Range') > before) await (compacting ??= compact(second));
    });
    const seen = await past();
    expect(seen.holds).toEqual(['d deleted']);
    expect(seen.complete).toEqual({
      kind: 'known',
      value: `since revision ${second}: the cluster compacted its history while it was read`,
    });
  });

  test('between two listing pages loses no rows and is reported', async () => {
    const puts = Array.from({ length: 1_200 }, (_, index) => index);
    for (let at = 0; at < puts.length; at += 100) {
      const success = puts.slice(at, at + 100).map((index) => ({
        request_put: { key: Buffer.from(`/many/lock-${index}`), value: Buffer.from('x') },
      }));
      await raw.kv.txn({ compare: [], success, failure: [] });
    }
    let ranges = 0;
    relay.beforeEach('Range', async () => {
      ranges += 1;
      if (ranges !== 2) return;
      const { header } = await raw.kv.put({ key: Buffer.from('tick'), value: Buffer.from('x') });
      await compact(BigInt(header.revision));
    });
    const query = { ...everyLock, pattern: stringToText('/many/*') };
    const listing = backend.list(query, forever);
    const rows = await collect(listing.locks);
    expect(rows).toHaveLength(1_200);
    expect(new Set(rows.map((row) => row.ref.name)).size).toBe(1_200);
    expect(listing.tally.holes).toEqual([
      'etcd compacted its history during the listing, so the remaining keys were read at a later revision',
    ]);
  });
});
