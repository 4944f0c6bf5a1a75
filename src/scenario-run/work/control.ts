/** The automatic control: does an invariant fail without the lock, and can each one fail at all? */
import { traitsOf } from '../../chaos/fault-table/table.ts';
import type { ControlReport } from '../../chaos/model/run-report.ts';
import { noLockControl, allWork, statementLetter } from '../../chaos/model/sql-work.ts';
import { type CompiledWork, operationOf, stepsTo } from './compile.ts';
import {
  growingTokens,
  hasTooManyOrders,
  holderPairs,
  inTurnOrder,
  type Tokens,
  type AnyOrder,
} from './orders.ts';
import { playAll, type PlayOrder } from './replayer.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import { ordersOf, type OrderSpace } from './third-holder.ts';
import type { OpenWork } from './reset.ts';
import { findNeverFailed } from './mutations.ts';

const constantTokens: Tokens = ['1', '1'];
const writtenOnlyNote =
  'Without the lock, nothing is violated in the ordering of the steps. The work has too many other orderings to run them.';

export function runsOnlyItsSteps({ steps }: Pick<Scenario, 'steps'>, work: CompiledWork): boolean {
  return steps.length > 0 && hasTooManyOrders(work);
}

export async function runControl(
  open: OpenWork & OrderSpace,
  { invariants, steps }: Scenario,
  play: PlayOrder,
  tracked: (orders: readonly AnyOrder[]) => Iterable<AnyOrder>,
): Promise<ControlReport> {
  const { work, time } = open;
  const mutate = noLockControl;
  let doubt: string | undefined;
  const isWrittenOnly = runsOnlyItsSteps({ steps }, work);
  const orders = isWrittenOnly ? [] : ordersOf(open, constantTokens, 'overlap');
  const all = steps.length === 0 ? orders : [writtenOrder(work, steps), ...orders];
  for (const order of tracked(all)) {
    const { violated, doubt: own } = await play(order, time.isReal);
    if (violated.length > 0)
      return {
        mutate,
        result: 'went-red',
        note: `Without the lock, ${violated.join(', ')} is violated.`,
      };
    doubt ??= own;
  }
  if (doubt !== undefined) return { mutate, result: 'inconclusive', note: doubt };
  const names = invariants.map(({ name }) => name);
  const neverFailed = await findNeverFailed(open, names, play);
  const tested = names.filter((name) => !neverFailed.includes(name));
  const limitNote = isWrittenOnly ? writtenOnlyNote : time.problem;
  const notes = tested.length > 0 ? [limitNote ?? (await lockNote(work, tested, play))] : [];
  if (neverFailed.length > 0)
    notes.push(
      `The ${neverFailed.length > 1 ? 'invariants' : 'invariant'} ${neverFailed.join(', ')} never failed, not even with a statement dropped or repeated. Unless a constraint enforces it, check that it can fail: a comparison with NULL finds no row. If it is about work in progress, such as a limit on running jobs, add \`when: [during, after]\`.`,
    );
  return { mutate, result: 'not-needed', note: notes.join(' '), neverFailed };
}

/** Without a lock, the control removes nothing. What it violates is real, so the scenario must not pass. */
export function withoutLockService(
  control: ControlReport,
  { generated, resource, expect }: Scenario,
): ControlReport {
  const runsSameOrders =
    generated !== undefined &&
    resource.work?.faults?.some((fault) => traitsOf(fault).standsFor.includes('takeover')) !==
      false;
  if (control.result !== 'went-red' || runsSameOrders || Object.values(expect).includes('violated'))
    return control;
  const note = `${control.note} These workers take no lock, so that can really happen. Remove \`${generated ? 'faults' : 'steps'}\` to see the ordering.`;
  return { ...control, result: 'inconclusive', note };
}

async function lockNote(
  work: CompiledWork,
  invariants: readonly string[],
  play: PlayOrder,
): Promise<string> {
  const needsTokens =
    (await rejections(work, constantTokens, play)) > (await rejections(work, growingTokens, play));
  return needsTokens
    ? 'Without the lock, nothing is violated, but a second holder is rejected: these statements need a growing token.'
    : `As they are written, these statements need no lock service to satisfy ${invariants.join(', ')}.`;
}

function writtenOrder(work: CompiledWork, steps: Scenario['steps']): AnyOrder {
  const holders = new Map<string, AnyOrder['holders'][number]>();
  let turns = '';
  for (const { worker, value = allWork } of steps.filter((step) => step.kind === 'business')) {
    const owner = statementLetter(holders.size);
    const holder = holders.get(worker) ?? {
      worker,
      owner,
      attempt: holders.size + 1,
      fence: '1',
      operation: operationOf(work, value),
    };
    holders.set(worker, holder);
    const taken = turns.split(holder.owner).length - 1;
    turns += holder.owner.repeat(Math.max(0, stepsTo(holder.operation, value) - taken));
  }
  return { holders: [...holders.values()], turns, elapsedMs: 0 };
}

async function rejections(work: CompiledWork, tokens: Tokens, play: PlayOrder): Promise<number> {
  const results = await playAll(
    play,
    holderPairs(work, tokens).map((holders) => inTurnOrder(holders)),
  );
  return results
    .flatMap(({ statements }) => statements)
    .filter(({ outcome, rowCount }) => outcome === 'rejected' || rowCount === 0).length;
}
