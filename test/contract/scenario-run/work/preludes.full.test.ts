/** Operations that have something to do only after another one. */
import { expect, test } from 'vitest';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { inTurnOrder, operationPairs } from '../../../../src/scenario-run/work/orders.ts';
import { noRows } from '../../../helpers/own-statements.ts';
import { firstViolation, usePreparedWork } from '../../../helpers/replayed-statements.ts';

const prepare = usePreparedWork('postgres');
const keys = {
  setup: `CREATE TABLE job (state text, fence bigint, runs int);
    INSERT INTO job VALUES ('new', 0, 0);`,
  invariants: [noRows('once', 'SELECT runs FROM job WHERE runs > 1')],
  maxPause: '0s',
};
const enqueue = [
  "UPDATE job SET state = 'ready', fence = ${fence} WHERE state = 'new' AND fence < ${fence}",
];
const claim = "UPDATE job SET fence = ${fence} WHERE state = 'ready' AND fence < ${fence}";
const finish = "UPDATE job SET state = 'done', runs = runs + 1";

test.each([
  ['', true],
  [' WHERE fence = ${fence}', false],
])('a prelude passes a check of its token, and so do the holders%s', async (guard, isViolated) => {
  const prepared = await prepare({ ...keys, work: { enqueue, run: [claim, finish + guard] } });
  expect(prepared.dependent).toEqual([]);
  expect((await firstViolation(prepared)) !== undefined).toBe(isViolated);
});

test('an order whose prelude does not finish is no pass', async () => {
  const { work, replayer } = await prepare({ ...keys, work: { enqueue, run: [claim, finish] } });
  const [first, second] = operationPairs(work).at(-1) ?? expect.unreachable();
  const order = inTurnOrder([{ ...first, prelude: 'run' }, second]);
  const { statements, checks, doubt } = await replayer.repeat(order, false, neverAborted());
  expect(statements[0]).toMatchObject({ worker: 'P', outcome: 'failed' });
  expect(checks).toEqual([]);
  expect(doubt).toBeDefined();
});

test('a reaper, which needs unfinished work, has no prelude', async () => {
  const work = {
    run: ["UPDATE job SET state = 'running' WHERE state = 'new'", finish],
    reap: ["UPDATE job SET state = 'new' WHERE state = 'running'"],
  };
  expect((await prepare({ ...keys, work })).dependent).toEqual(['reap']);
});
