/** The `serial` that fencepost adds beside the user's own invariants, and the second run of an instance that failed. */
import { describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { unnamedData } from '../../../src/app-test/engine/unnamed-data.ts';
import { parseAppFile } from '../../../src/app-test/file/read.ts';
import { serialRules } from '../../../src/app-test/file/schema.ts';
import { mayRunAgain } from '../../../src/app-test/verdict/participation.ts';
import { serialProblem } from '../../../src/app-test/verdict/serial-coverage.ts';
import { appSystems } from '../../../src/systems/registry.ts';
import { tester, trialMs, type Program } from './serial-tester.ts';

const systems = await appSystems();
const sqlRule = (query: string, name = 'own') => ({ sql: { name, on: 'db', query, rows: 0 } });
const ownRule = sqlRule('SELECT 1 FROM account WHERE balance < 0');

/** @param pasted a line under `invariants` */
function fileWith(invariants: readonly object[], pasted = '') {
  const dependencies = { db: { type: 'postgres' } };
  const spec = { version: 1, name: 'job', app: { command: ['job'] }, dependencies, invariants };
  return parseAppFile(`${stringify(spec)}  ${pasted}\n`, 'app.yaml', { env: {}, systems });
}

const account = (balance: number, fence: number) => ({ account: [{ id: 1, balance, fence }] });
const deposits: Program = (count) => ({ tables: account(10 * count, count) });
const deposit = { exit: 0, writes: ['account.fence', 'account.balance'] };

describe('the added serial', () => {
  const { judge } = tester(deposits, deposit, { isAdded: true });
  const lastLine = (hint = '') => hint.slice(hint.lastIndexOf('- serial'));

  it.each([
    [[ownRule], 'same-as-serial', ['same-as-serial']],
    [[sqlRule('SELECT 1', 'same-as-serial')], 'same-as-serial-2', ['same-as-serial-2']],
    [[{ 'no-errors': { name: 'quiet' } }], undefined, ['same-as-serial']],
    [[ownRule, { serial: { name: 'mine' } }], undefined, ['mine']],
    [[ownRule, { serial: { name: 'no-serial', ignore: ['*'] } }], undefined, []],
  ])('in %j is %s', (invariants, added, rules) => {
    const file = fileWith(invariants);
    expect([file.addedSerial, serialRules(file).map(({ name }) => name)]).toEqual([added, rules]);
  });

  it('holds if the trial equals a serial run', () => {
    expect(judge(account(20, 2))).toMatchObject({ outcome: 'passed', exercised: ['serial'] });
  });

  it('prevents a pass without a violation, and prints a line that settles it', () => {
    const { outcome, violations, problem } = judge(account(20, 3));
    expect([outcome, violations]).toEqual(['inconclusive', []]);
    const [rule] = serialRules(fileWith([ownRule], lastLine(problem?.hint)));
    expect(rule?.ignore).toEqual(['account.fence']);
  });

  it('prints the line that switches it off if all data differs', () => {
    const { problem } = judge(account(30, 3));
    expect(serialRules(fileWith([ownRule], lastLine(problem?.hint)))).toEqual([]);
  });

  it.each(['own', 'serial'])('needs no second entry if the file tolerates %s', (invariant) => {
    const observed = invariant === 'own' ? [{ invariant, kind: 'sql', detail: '' } as const] : [];
    const tolerate = [{ invariant, fault: 'overlap' } as const];
    const verdict = judge(account(10, 2), deposit, deposit, { observed, tolerate });
    expect(verdict.violations.map((one) => one.invariant)).toEqual([invariant]);
    expect([verdict.accepted, verdict.problem]).toEqual([[invariant], undefined]);
  });

  it('leaves data that it cannot see to the other invariants', () => {
    const unseen: Program = () => ({ tables: account(0, 0) });
    const codeIf = (isAdded: boolean) =>
      serialProblem(tester(unseen, deposit, { isAdded }).reference, ['overlap'])?.code;
    expect([codeIf(true), codeIf(false)]).toEqual([undefined, 'invariant-unchecked']);
  });
});

describe('an instance that wrote ignored data', () => {
  const balance = sqlRule('SELECT * FROM account WHERE balance <> 20');
  const script = { command: { name: 'own', run: './check.sh' } };
  const [stamp, both] = [['account.fence'], deposit.writes];

  it.each([
    ['runs again if it failed', ['account.fence'], balance, 1, stamp, 'yes'],
    ['runs again if a whole table is ignored', ['attempts'], balance, 1, ['attempts.at'], 'yes'],
    ['does not if it reported success', ['account.fence'], balance, 0, stamp, 'no'],
    ['does not if it wrote other data too', ['account.fence'], balance, 1, both, 'no'],
    ['does not if all its work is ignored', ['account'], script, 1, both, 'no'],
    [
      'does not if the invariant names that data',
      ['*.bal*'],
      balance,
      1,
      ['account.balance'],
      'no',
    ],
    ['is in doubt if a script may read that data', ['account.fence'], script, 1, stamp, 'maybe'],
  ])('%s', (_, ignore, invariant, exit, writes, proof) => {
    const { resultOf, reference } = tester(deposits, deposit, { ignore });
    const unnamed = unnamedData(fileWith([invariant]), ['own'], reference);
    const result = { ...resultOf(account(10, 2), [{ exit, writes }, deposit], trialMs), unnamed };
    expect(mayRunAgain(reference, { result, oneProcess: false }, 'A')).toBe(proof);
  });
});
