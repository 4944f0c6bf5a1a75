/** Contract for following locks by server notifications or polling. */
import { describe, expect, test } from 'vitest';
import type { Backend } from '../../../../src/locks/backend.ts';
import type { Text } from '../../../../src/base/domain/text.ts';
import type { LockChange } from '../../../../src/on-call/watch/changes.ts';
import { followDefaults, type FollowOptions } from '../../../../src/on-call/watch/follow.ts';
import { watchLocks } from '../../../../src/on-call/watch/watch-locks.ts';
import { gate, type Gate } from '../../../helpers/tcp.ts';
import { until } from '../../../helpers/until.ts';
import { collect, everyLock, type World } from './subject.ts';

/** A watch polls less often the longer a listing takes, so it must not list other tests' locks. */
const followedPrefix = 'followed-lock';
/** Longer than the test timeout: no lock expires while a slow poll is due. */
const leaseMs = 180_000;

export function describeFollowing(world: World): void {
  describe('following', () => {
    test('reports the acquisition, handover and release of a lock in order', async () => {
      await following(world, async ({ told }) => {
        const name = world.fresh(followedPrefix);
        const first = await world.seeder.take(name, 'owner-1', leaseMs);
        await told(name, 'taken');
        const second = await world.seeder.steal(first, 'owner-2', leaseMs);
        const change = await told(name, 'handed-over');
        expect(change).toMatchObject({ oldOwner: first.owner, owner: second.owner });
        await world.seeder.end(second);
        expect(await told(name, 'freed')).toMatchObject({ oldOwner: second.owner });
      });
    });

    test('reports an existing lock, and its renewal if the lease has a TTL', async () => {
      const name = world.fresh(followedPrefix);
      const grant = await world.seeder.take(name, 'owner-1', leaseMs);
      await following(world, async ({ told, changes }) => {
        await told(name, 'seen');
        if (world.facts.lease === 'session') {
          await world.seeder.renew(grant);
        } else {
          const started = Date.now();
          // The TTL must drop by more than the server's TTL resolution.
          await until('a second has passed', () => Date.now() - started > 1_500);
          await world.seeder.renew(grant);
          expect(await told(name, 'renewed')).toMatchObject({ kind: 'renewed' });
        }
        expect(changes(name).filter(({ kind }) => kind === 'handed-over')).toEqual([]);
      });
      await world.seeder.end(grant);
    });

    test('reports an outage as a gap, with the net change', async () => {
      const name = world.fresh(followedPrefix);
      const first = await world.seeder.take(name, 'owner-1', leaseMs);
      const ways: Gate[] = [];
      const backend = await openThrough(world, async (port) => {
        const way = await gate(port);
        ways.push(way);
        return way.port;
      });
      const troubles: (string | undefined)[] = [];
      try {
        await following(
          { subject: world.subject, backend },
          async ({ told, gaps }) => {
            await told(name, 'seen');
            for (const way of ways) way.shut();
            await until('the loss is told', () => troubles.at(-1) !== undefined, 30_000);
            const second = await world.seeder.steal(first, 'owner-2', leaseMs);
            for (const way of ways) way.open();
            expect(await told(name, 'handed-over')).toMatchObject({ afterGap: true });
            expect(gaps()).toHaveLength(1);
            await until('the return is told', () => troubles.at(-1) === undefined, 30_000);
            await world.seeder.end(second);
            expect(await told(name, 'freed')).toMatchObject({ afterGap: false });
          },
          { onTrouble: (reason) => troubles.push(reason) },
        );
        // A busy machine may disconnect again. Each outage must have a matching recovery.
        expect(troubles.slice(0, 2)).toEqual([expect.any(String), undefined]);
        expect(troubles.length % 2).toBe(0);
      } finally {
        await backend.close();
        await Promise.all(ways.map((way) => way.stop()));
      }
    });

    test('enforces and reports the limit on followed locks', async () => {
      const grants = [];
      for (const word of ['limit-lock', 'limit-lock', 'limit-lock']) {
        grants.push(await world.seeder.take(world.fresh(word), 'owner-1', leaseMs));
      }
      let said = 0;
      const pattern = world.subject.pattern('limit-lock');
      await following(
        world,
        async ({ locks }) => {
          await until('two are seen', () => locks() === 2);
          await until('the limit is said', () => said > 0);
        },
        { limit: 2, onLimit: () => (said += 1), query: { ...everyLock, pattern } },
      );
      for (const grant of grants) await world.seeder.end(grant);
    });
  });
}

interface Followed {
  /** Waits for the first reported change of this kind to the lock. */
  readonly told: (name: Text, kind: LockChange['kind']) => Promise<LockChange>;
  readonly changes: (name: Text) => readonly LockChange[];
  readonly gaps: () => readonly unknown[];
  readonly locks: () => number;
}

/** Follows locks until `use` completes. */
async function following(
  { subject, backend }: Pick<World, 'subject' | 'backend'>,
  use: (followed: Followed) => Promise<void>,
  more: Partial<FollowOptions> = {},
): Promise<void> {
  const end = new AbortController();
  const query = { ...everyLock, pattern: subject.pattern(followedPrefix) };
  const options: FollowOptions = { ...followDefaults, everyMs: 300, query, ...more };
  // Connect first, so that the time to connect does not lengthen the poll interval.
  await collect(backend.list(query, end.signal).locks);
  const changes: LockChange[] = [];
  const gaps: unknown[] = [];
  let locks = -1;
  const watching = (async () => {
    for await (const step of watchLocks([backend], () => options, end.signal)) {
      for (const change of step.changes) {
        if (change.kind === 'gap') gaps.push(change);
        else changes.push(change);
      }
      locks = step.memory.tracks.size;
    }
  })();
  watching.catch(() => undefined);
  const of = (name: Text): readonly LockChange[] => changes.filter(({ lock }) => lock === name);
  try {
    await until('the first look is over', () => locks >= 0);
    await use({
      told: (name, kind) =>
        until(
          `"${kind}" is told of ${name}`,
          () => of(name).find((one) => one.kind === kind),
          90_000,
        ),
      changes: of,
      gaps: () => gaps,
      locks: () => locks,
    });
  } finally {
    end.abort('done');
  }
  await expect(watching).rejects.toMatchObject({ code: 'interrupted' });
}

async function openThrough(
  { subject, backend }: World,
  through: (port: number) => Promise<number>,
): Promise<Backend> {
  if (subject.openThrough !== undefined) return subject.openThrough(through);
  const { endpoint } = (await backend.probe(new AbortController().signal)).server;
  return subject.openAt(await through(Number(endpoint.split(':').at(-1))));
}
