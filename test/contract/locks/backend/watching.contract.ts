/** Contract for lease sampling and lock history. */
import { describe, expect, test } from 'vitest';
import { valueOf } from '../../../../src/base/domain/known.ts';
import { judgeLiveness } from '../../../../src/locks/model/liveness.ts';
import { collect, elapsed, forever, type World } from './subject.ts';

export function describeWatching(world: World): void {
  describe('watching', () => {
    test('an idle grant is reported as not-renewed', async () => {
      const grant = await world.seeder.take(world.fresh(), 'owner-1', 30_000);
      const sample = await world.backend.sample(await world.look(grant.ref), 1_500, forever);
      expect(sample).toMatchObject({ outcome: 'not-renewed', renewals: { value: 0 } });
      expect(judgeLiveness({}, sample).verdict).toBe('undecided');
      await world.seeder.end(grant);
    });

    test('a renewal is detected', async () => {
      const grant = await world.seeder.take(world.fresh(), 'owner-1', 30_000);
      const seen = await world.look(grant.ref);
      // The TTL must drop by more than the server's TTL resolution.
      await elapsed(1_200);
      const watching = world.backend.sample(seen, 3_000, forever);
      await elapsed(1_200);
      await world.seeder.renew(grant);
      const sample = await watching;
      expect(sample.outcome).toBe('renewed');
      expect(valueOf(sample.renewals)).toBeGreaterThan(0);
      await world.seeder.end(grant);
    });

    test('a takeover is distinguished from a renewal', async () => {
      const grant = await world.seeder.take(world.fresh(), 'owner-1', 30_000);
      const seen = await world.look(grant.ref);
      const watching = world.backend.sample(seen, 5_000, forever);
      await elapsed(200);
      await world.seeder.steal(grant, 'owner-2', 30_000);
      expect((await watching).outcome).toBe('changed-hands');
    });

    test('a released grant is reported as gone', async () => {
      const grant = await world.seeder.take(world.fresh(), 'owner-1', 30_000);
      const seen = await world.look(grant.ref);
      await world.seeder.end(grant);
      expect((await world.backend.sample(seen, 2_000, forever)).outcome).toBe('gone');
    });

    test('an interruption ends sampling early', async () => {
      const grant = await world.seeder.take(world.fresh(), 'owner-1', 30_000);
      const seen = await world.look(grant.ref);
      const abort = new AbortController();
      const watching = world.backend.sample(seen, 60_000, abort.signal);
      setTimeout(() => {
        abort.abort('SIGINT');
      }, 100);
      await expect(watching).rejects.toMatchObject({ code: 'interrupted' });
      await world.seeder.end(grant);
    }, 30_000);
  });

  describe('history', () => {
    test('ends with the current holder and reports its completeness', async () => {
      const grant = await world.seeder.take(world.fresh(), 'owner-1', 60_000);
      const history = world.backend.history(grant.ref, forever);
      const records = await collect(history.records);
      expect(records.at(-1)?.ended).toEqual({ how: 'holding' });
      const complete = history.completeness();
      if (world.facts.history === 'present-holder') {
        expect(records).toHaveLength(1);
        expect(complete.kind).not.toBe('known');
      } else {
        expect(complete.kind).not.toBe('unknown');
      }
    });
  });
}
