/** An undo races against a new holder. Exactly one of them gets the lock. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { openBackend, parseTarget } from '../../../src/systems/registry.ts';
import {
  newOwner,
  oldOwner,
  useUndoSubjects,
} from '../../contract/on-call/release/undo-subjects.ts';
import { forever } from '../../contract/locks/backend/subject.ts';
import { inspect } from '../../contract/systems/sql/database.ts';

const rounds = Number(process.env.FENCEPOST_RACE_ROUNDS ?? 150);
const { subjects } = useUndoSubjects();

test.each(Object.entries(subjects))('%s', async (_, open) => {
  const subject = open();
  const backend = await openBackend(parseTarget(subject.target), {
    connectTimeoutMs: 5000,
    requestTimeoutMs: 20_000,
    clientName: 'test',
  });
  onTestFinished(() => backend.close());
  const winners = new Set<string>();
  // The head start of the undo moves toward the point at which either can win.
  let leadMs = 0;
  const after = async <T>(ms: number, act: () => Promise<T>) =>
    ms > 0 ? sleep(ms).then(act) : act();
  for (let round = 0; round < rounds; round += 1) {
    await subject.free();
    await subject.take(oldOwner);
    const result = await backend.release(
      await inspect(backend, subject.name),
      { timeoutMs: 20_000, edit: subject.edit },
      forever,
    );
    const restoration = await backend.restoration?.('undo' in result && result.undo, forever);
    const [undone, isTaken] = await Promise.all([
      after(-leadMs, async () => restoration?.apply()),
      after(leadMs, () => subject.take(newOwner)),
    ]);
    const winner = isTaken ? newOwner : oldOwner;
    expect(undone?.outcome).toBe(isTaken ? 'changed-hands' : 'restored');
    expect(await subject.read()).toContain(winner);
    winners.add(winner);
    leadMs += isTaken ? 1 : -1;
  }
  expect(winners.size).toBe(2);
});
