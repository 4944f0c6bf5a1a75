/**
 * Contract for every inspection adapter on a real server. An adapter passes `describeBackend` a way
 * to open it, an independent raw client that acquires, renews and steals locks, and its
 * `BackendFacts`. Differences never skip a test: each value of a fact has its own assertion.
 */
import { afterAll, beforeAll, describe } from 'vitest';
import type { Backend } from '../../../../src/locks/backend.ts';
import { describeConnecting } from './connecting.contract.ts';
import { describeFollowing } from './following.contract.ts';
import { describeReading } from './reading.contract.ts';
import { describeReleasing } from './releasing.contract.ts';
import {
  collect,
  everyLock,
  forever,
  type BackendUnderTest,
  type Seeder,
  type World,
} from './subject.ts';
import { describeWatching } from './watching.contract.ts';

/** Registers the suite. */
export function describeBackend(name: string, subject: BackendUnderTest): void {
  let opened: { readonly backend: Backend; readonly seeder: Seeder } | undefined;
  let count = 0;
  const running = (): { readonly backend: Backend; readonly seeder: Seeder } => {
    if (opened === undefined) throw new Error('the adapter is open only inside tests and hooks');
    return opened;
  };
  const world: World = {
    subject,
    facts: subject.facts,
    get backend() {
      return running().backend;
    },
    get seeder() {
      return running().seeder;
    },
    fresh(word = 'lock') {
      count += 1;
      return running().seeder.name(`${word}-${count}`);
    },
    async look(ref) {
      const seen = await running().backend.inspect(ref, forever);
      if (seen === undefined) throw new Error(`${ref.name} is not there`);
      return seen;
    },
    listed: (restriction = {}) =>
      collect(running().backend.list({ ...everyLock, ...restriction }, forever).locks),
  };

  describe(`${name} as a backend`, () => {
    beforeAll(async () => {
      opened = { seeder: await subject.seed(), backend: await subject.open() };
    });
    afterAll(async () => {
      await opened?.backend.close();
      await opened?.seeder.close();
    });
    describeReading(world);
    describeWatching(world);
    describeFollowing(world);
    describeReleasing(world);
    describeConnecting(world);
  });
}
