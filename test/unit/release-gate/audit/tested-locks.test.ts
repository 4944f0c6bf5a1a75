/** The audit of the locks that a test saw. */
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readLockRecords, saveLockRecords } from '../../../../src/chaos/store/lock-records.ts';
import { testedLock } from '../../../../src/locks/audit/tested-locks.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { judgeAll } from '../../../../src/release-gate/audit/run-audit.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';
import { facts, lock, lockSample, serverChecksOf } from '../../../helpers/audit-facts.ts';

function afterSaving(seen: LockSnapshot, settings = {}) {
  const runs = scratchFolder();
  mkdirSync(join(runs, 'run'));
  const records = { tool: '1', source: { paths: [], files: {} }, system: 'redis' };
  saveLockRecords(join(runs, 'run'), { ...records, locks: [testedLock(seen)] });
  const locks = lockSample(readLockRecords(runs, '1').flatMap((one) => one.locks));
  const plan = {
    checks: serverChecksOf('redis'),
    limits: { leaseMs: 10_000 },
    failOn: 'med',
  } as const;
  const results = judgeAll(facts({ locks, settings, info: { connected_slaves: '0' } }), {
    ...plan,
    allowUnknown: new Set(),
  });
  return {
    states: Object.fromEntries(results.map(({ id, judgement }) => [id, judgement.state])),
    text: readFileSync(join(runs, 'run/lock-records.jsonl'), 'utf8'),
  };
}

test('a saved lock passes and fails the checks as the real one does, and has no owner token', () => {
  const { states, text } = afterSaving(lock('a', 3000));
  expect(states).toMatchObject({ R01: 'pass', R02: 'pass', R07: 'pass', R08: 'pass', R17: 'pass' });
  expect(text).not.toMatch(/3f9c2a77|10\.0\.3\.7/);
  const notes = [{ code: 'weak-owner', severity: 'warn', text: 'a number' }] as const;
  expect(afterSaving({ ...lock('a', undefined), notes }).states).toMatchObject({
    R01: 'fail',
    R07: 'fail',
  });
});

test('a counter that is not on the server yet cannot pass, but the settings can fail it', () => {
  const fenced = { ...lock('{a}', 3000), helpers: [stringToText('{a}:fence')] };
  expect(afterSaving(fenced).states['R18']).toBe('unknown');
  expect(afterSaving(fenced, { appendonly: 'no' }).states['R18']).toBe('fail');
});
