/** Before any fault: validates the user's statements on their database, and finds their orders. */
import type { LimitFunction } from 'p-limit';
import { ignoreExpected } from '../../base/domain/errors.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { ControlReport } from '../../chaos/model/run-report.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import { allStatements, type StatementReport } from '../../chaos/model/sql-work.ts';
import { untilAborted } from '../../base/domain/waiting.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import type { CustomChecks } from '../resource/scenario-checks.ts';
import { badWork, type CompiledWork, type CompiledOperation } from './compile.ts';
import { runControl, runsOnlyItsSteps } from './control.ts';
import { inTurnOrder, operationPairs, hasTooManyOrders, timeless } from './orders.ts';
import { checkedDuring } from './checks.ts';
import { withStartTime } from './start-time.ts';
import { playAll, Replayer, type OrderResult, type PlayOrder } from './replayer.ts';
import { resetData, type OpenWork } from './reset.ts';
import { findLineups, type OrderSpace } from './third-holder.ts';
import { sampleOf, signatureOf } from './samples.ts';
import { defaultMaxPauseMs, findTakeoverTime } from './takeover-time.ts';
import { findOngoing } from './mutations.ts';
import { withPreludes } from './preludes.ts';

export interface PreparedWork extends OpenWork, OrderSpace {
  /** It runs once for all cells, while their faults wait for a long lease. */
  readonly control: () => Promise<ControlReport>;
  /** The kinds of order that do not run, each with its reason. */
  readonly leftOut: readonly string[];
  /** The operations that have nothing to do after `setup` or a prelude. */
  readonly dependent: readonly string[];
  readonly replayer: Replayer;
  /** Admits one user of the run's databases at a time. */
  readonly inTurn: LimitFunction;
}

const reducedOrders =
  'interruptions of both workers inside a transaction, because there are more than 20,000 orderings';

interface Preparation extends Pick<PreparedWork, 'inTurn'> {
  readonly signal: AbortSignal;
  readonly onNote?: (note: string) => void;
}

/**
 * One replayer serves all steps, so the orders in which the workers take turns run once. They run again only
 * at another start time, after a second `setup` of the user's database, and with a check after each step.
 * @throws {InputFileError} if `setup`, a statement or an invariant does not work
 */
export async function prepareWork(
  scenario: Scenario,
  opened: OpenWork,
  preparation: Preparation,
): Promise<PreparedWork> {
  const { signal, inTurn } = preparation;
  const onNote = (note: string): void => preparation.onNote?.(`${scenario.name}: ${note}`);
  const replayers = new Map<OpenWork, Replayer>();
  const replayerOf = (candidate: OpenWork): Replayer =>
    getOrInsert(replayers, candidate, () => new Replayer(scenario, candidate, inTurn));
  const timed = await withStartTime(opened, scenario, async (candidate) =>
    signatureOf(await playInTurn(replayerOf(candidate), candidate.work, signal)),
  );
  // Only `setup` resets the user's database, so it must undo the work.
  if (!timed.temporary)
    await requireValid(new Replayer(scenario, timed, inTurn), timed, preparation);
  const replayer = replayerOf(timed);
  const followers = await requireValid(replayer, timed, preparation);
  const server = await timed.database.describe?.().catch(ignoreExpected);
  if (server?.caveat !== undefined) onNote(server.caveat);
  // Written steps choose their own first operation.
  const work =
    followers.length === 0 || scenario.steps.length > 0
      ? timed.work
      : await replayer.series(signal, (play) => withPreludes(timed.work, followers, play));
  const open = { ...timed, work };
  const dependent = work.operations.flatMap(({ name = '', prelude }) =>
    followers.includes(name) && prelude === undefined ? name : [],
  );
  const steady = await findSteady(scenario, timed, work, preparation);
  return replayer.series(signal, async (play) => {
    // Outside the control, changed statements run only on a temporary database.
    const ongoing =
      open.temporary && steady.length > 0 ? await findOngoing(open, steady, play) : [];
    replayer.watch({ steady, ongoing });
    const time = runsOnlyItsSteps(scenario, work)
      ? timeless
      : await findTakeoverTime(open, scenario, play);
    const { lineups, leftOut } = await findLineups(work, dependent, play);
    const space = { ...open, time, lineups };
    let report: Promise<ControlReport> | undefined;
    return {
      ...space,
      dependent,
      replayer,
      inTurn,
      leftOut: leftOut.concat(time.leftOut ?? [], hasTooManyOrders(work) ? reducedOrders : []),
      control: () =>
        (report ??= replayer.series(signal, (later) =>
          runControl(space, replayer.scenario, later, (orders) => replayer.tracked(orders, onNote)),
        )),
    };
  });
}

/**
 * Each operation must finish on fresh data, or after another, even an unfinished one.
 * @returns the operations that finish only after another one
 */
async function requireValid(
  replayer: Replayer,
  open: OpenWork,
  { signal, inTurn }: Preparation,
): Promise<readonly string[]> {
  const { work } = open;
  await resetData(open, signal);
  await untilAborted(requireInvariants(replayer.checks(signal), work), signal);
  const { rejected, followers } = await replayer.series(signal, (play) => findRejected(work, play));
  // These orders overlap before the invariants to watch are known, so their results must not be reused.
  await new Replayer(replayer.scenario, open, inTurn).series(signal, async (play) => {
    for (const [operation, statement] of rejected)
      if (!followers.has(operation) && !(await finishesLater(work, operation, play)))
        throw refusal(statement, work);
  });
  return [...rejected.keys()].flatMap(({ name }) => name ?? []);
}

function playInTurn(
  replayer: Replayer,
  work: CompiledWork,
  signal: AbortSignal,
): Promise<readonly OrderResult[]> {
  const orders = operationPairs(work).map((holders) => inTurnOrder(holders));
  return replayer.series(signal, (play) => playAll(play, orders));
}

/** An invariant that unfinished work violates even without a fault describes only the final state. */
async function findSteady(
  scenario: Scenario,
  open: OpenWork,
  work: CompiledWork,
  { signal, inTurn }: Preparation,
): Promise<readonly string[]> {
  const names = scenario.invariants
    .filter(({ probe }) => probe?.kind === 'sql' && probe.hasDefaultWhen)
    .map(({ name }) => name);
  if (names.length === 0 || scenario.steps.length > 0) return [];
  const replayer = new Replayer(checkedDuring(scenario, names), open, inTurn);
  const results = await playInTurn(replayer, work, signal);
  const failures = results
    .flatMap(({ checks }) => checks)
    .filter(({ verdict }) => verdict !== 'held');
  return names.filter((name) => failures.every(({ invariant }) => invariant !== name));
}

async function requireInvariants(checks: CustomChecks, work: CompiledWork): Promise<void> {
  const [failure] = await checks.initialFailures();
  if (failure === undefined) return;
  const { name, note } = failure;
  throw badWork(
    `invariant ${name} fails after setup: ${note}`,
    work.invariantPositions.get(name) ?? { file: work.file, line: 1, column: 1 },
    'correct the invariant or the setup; if it is true only after the work, add `when: [after]`',
  );
}

interface Rejections {
  /** The operations that do not finish on fresh data, each with the statement that ended it. */
  readonly rejected: ReadonlyMap<CompiledOperation, StatementReport>;
  /** The operations that finish after another one has finished. */
  readonly followers: ReadonlySet<CompiledOperation>;
}

/** Errors of a second holder are left to the orders. */
async function findRejected(work: CompiledWork, play: PlayOrder): Promise<Rejections> {
  const rejected = new Map<CompiledOperation, StatementReport>();
  const followers = new Set<CompiledOperation>();
  for (const holders of operationPairs(work)) {
    const { statements } = await play(inTurnOrder(holders));
    const [first, second] = holders;
    const [ofFirst, ofSecond] = holders.map(({ worker }) =>
      statements.find(
        (one) => one.worker === worker && ['failed', 'rejected'].includes(one.outcome),
      ),
    );
    if (ofFirst?.outcome === 'failed') throw refusal(ofFirst, work);
    if (ofFirst !== undefined) rejected.set(first.operation, ofFirst);
    else if (ofSecond === undefined) followers.add(second.operation);
  }
  return { rejected, followers };
}

/** A reaper finds a row only after another operation has stalled. */
async function finishesLater(
  work: CompiledWork,
  operation: CompiledOperation,
  play: PlayOrder,
): Promise<boolean> {
  for (const holders of operationPairs(work)) {
    if (holders[0].operation === operation || holders[1].operation !== operation) continue;
    const { interrupted, inTurn } = await sampleOf(
      holders,
      work.maxPauseMs ?? defaultMaxPauseMs,
      play,
    );
    const finished = [...interrupted, inTurn].some(({ statements }) =>
      statements.every(({ worker, outcome }) => worker === 'A' || outcome === 'committed'),
    );
    if (finished) return true;
  }
  return false;
}

function refusal({ statement, outcome, result, text }: StatementReport, work: CompiledWork): Error {
  const position = allStatements(work).find(({ label }) => label === statement)?.position ?? {
    file: work.file,
    line: 1,
    column: 1,
  };
  if (outcome === 'failed') {
    const hint = `it was read as: ${printable(text)}\ncorrect it, or create what it needs in the setup file; a SET there does not apply to the workers\nfor loops, branches or data in Redis, run your program with \`fencepost test\``;
    return badWork(`statement ${statement} failed: ${result}`, position, hint);
  }
  const remedy =
    work.noRow === 'reject' ? 'add /* optional */ to the statement' : 'remove /* required */';
  return badWork(
    `statement ${statement} rejects the work of the first holder, with token 1: ${result}`,
    position,
    `the first holder must finish: add or reset the rows that it needs in the setup file, and set stored tokens to 0\nto require that a row is absent, write SELECT 1 WHERE NOT EXISTS (…); if no row is fine, ${remedy}`,
  );
}
