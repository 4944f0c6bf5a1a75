import { expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { bytesToText, stringToText } from '../../../../src/base/domain/text.ts';
import { placeInValue } from '../../../../src/locks/conventions/owner-shape.ts';
import { distinctNames, fitName } from '../../../../src/on-call/reports/fit-name.ts';
import {
  exactOwnerWord,
  fitOwner,
  ownerCell,
  ownerWord,
} from '../../../../src/on-call/reports/owners.ts';
import { historyColumns } from '../../../../src/on-call/reports/history.ts';
import type { FenceRecord } from '../../../../src/locks/model/fence.ts';
import { lockOf } from '../../../helpers/looks.ts';

const uuid = '7d1b2c3d-0000-4000-8000-1234567890ab';

function heldBy(value: string, convention = 'plain'): LockSnapshot {
  const [lock, owner] = [lockOf({}), stringToText(value)];
  const holders = known([{ owner, place: placeInValue(owner), holds: 1 }]);
  return { ...lock, holders, recognition: { ...lock.recognition, convention } };
}

test.each([
  [uuid, '7d1b2c3d…'],
  [`${uuid}:31`, '7d1b2c3d…'],
  [`${uuid}:4711`, '7d1b2c3d…:4711'],
  [`${uuid}@web-3`, 'web-3…'],
  [`web-3:4711:${uuid}`, 'web-3:4711…'],
  ['1700000000123:10.0.3.7:4711', '10.0.3.7:4711…'],
  ['billing-worker-7d4b9c6f5-x2x9z', 'billing-worker-7d4b9c6f5-x2x9z'],
  ['Zk3_aB-9xQw1LmNoPq7RsA', 'Zk3_aB-9…'],
  ['{"hostname":"batch-7","pid":4711}', '{…} @batch-7:4711'],
  ['{"since":"today","pid":4711}', '{…} pid 4711'],
  ['3', '(value 3)'],
  ['1700000000.25', '(a time)'],
  ['2026-12-02T02:41:07Z', '(a time)'],
])('the owner value %s is shown as %s', (value, cell) => {
  expect(ownerCell(heldBy(value), true)).toBe(cell);
});

test('a binary owner is the same in a listing, a release and a history', () => {
  const owner = bytesToText(Buffer.from('88442bb3adf9bc4c089d95bd', 'hex'));
  const lock = { ...heldBy(''), holders: known([{ owner, place: placeInValue(owner), holds: 1 }]) };
  const grant = { owner: known(owner) } as FenceRecord;
  const inHistory = historyColumns.find(({ title }) => title === 'OWNER')?.cell(grant);
  expect([ownerCell(lock, false), ownerWord(lock, false), inHistory]).toEqual(
    Array(3).fill('0x…089d95bd'),
  );
  expect(exactOwnerWord(lock)).toBe(owner);
});

test('a narrow column keeps the process ID', () => {
  expect(fitOwner('billing-web-3:4711…', 12)).toBe('billin…:4711');
});

test('the number of a job is an owner', () => {
  expect(ownerCell(heldBy('7', 'bullmq-deduplication'), true)).toBe('7');
});

test.each([
  ['shop_cache:laravel_unique_job:App\\\\Jobs\\\\SyncAccount:7', 'SyncAccount:7'],
  [`shop_cache:laravel-queue-overlap:App\\\\NightlyCleanup:${uuid}`, 'NightlyCleanup:7d1b2c'],
  ['asynq:{default}:unique:email:send:9f31c0aa55e2417d8b3c7e10d2f4a6b8', 'email:send:9f31c0'],
  ['shop:production:locks:send_reminders:tenant:42', 'send_remind'],
])('the shortened name %s keeps %s', (name, subject) => {
  expect(fitName(name, 24)).toContain(subject);
  expect(fitName(name, 24).length).toBeLessThanOrEqual(24);
});

test('no two names are shortened alike, on the first page or later', () => {
  const names = ['checkout', 'checkers', 'search'].flatMap((team) =>
    ['web', 'api'].map(
      (app) => `platform/state/v1/team=${team},tier=frontend-and-more,app=${app},region=north-1`,
    ),
  );
  for (const page of [names, names.slice(0, 1)]) {
    const shown = names.map(distinctNames(page, 20));
    expect(new Set(shown).size).toBe(names.length);
    expect(Math.max(...shown.map(({ length }) => length))).toBe(20);
  }
});
