/**
 * Runs the cells of a run. The generated scenarios of one fault run together, in three steps:
 * 1. The fault is injected once, which shows who gets the lock, and with which tokens.
 * 2. The orders that this allows run on the database alone.
 * 3. The first violation is repeated with the fault, the workers and the database.
 * Without a lock service, there is no first step, and the third repeats the order on the database alone.
 */
import pLimit from 'p-limit';
import type { EarlyEnd } from '../../chaos/early-end.ts';
import { allEnded } from '../../base/domain/deferred.ts';
import { FencepostError } from '../../base/domain/errors.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { CellReport, ExecutionReport } from '../../chaos/model/run-report.ts';
import type { Cell } from '../plan/cells.ts';
import { executionsAtOnce, longLeaseMs, mostlyWait } from '../plan/parallelism.ts';
import { needsNoWorkers, situationGroups, type SituationGroup } from '../plan/situation-groups.ts';
import { serverFaultsOf } from '../plan/require-faults.ts';
import type { PlayOrder } from '../work/replayer.ts';
import { growingTokens, type StatementOrder, type Tokens } from '../work/orders.ts';
import type { PreparedWork } from '../work/prepare.ts';
import { shortestPauseMs } from '../work/takeover-time.ts';
import type { CellRunner } from './cell-runner.ts';
import {
  confirmationCell,
  injectionCell,
  plannedOrders,
  tokenPattern,
  type GroupOrders,
  type PlayedOrder,
} from './group-plan.ts';
import { groupReports, sharedReports, type GroupReplay } from './group-reports.ts';
import { whyNot } from './problems.ts';
import { openingStages, takesTurns } from './scheduling.ts';
import { saveReplay } from './without-workers.ts';
import { workOf, type RunContext, type RunRequest } from './run-request.ts';

const fewOrders = 100;

interface CellsRun {
  readonly runner: CellRunner;
  readonly request: RunRequest;
  readonly context: RunContext;
  readonly end: EarlyEnd;
}

/** @throws {UsageError} if every cell was rejected because of its input */
export async function runCells(
  cells: readonly Cell[],
  run: CellsRun,
): Promise<readonly CellReport[]> {
  const { runner, request } = run;
  const limit = pLimit(executionsAtOnce(request.scenarios));
  const groups = situationGroups(cells, request.catalog);
  const single = cells.filter(({ scenario }) => scenario.generated?.group === undefined);
  const controlsOf = (some: readonly Cell[]): Promise<unknown> =>
    Promise.allSettled(
      some.flatMap(({ scenario }) =>
        request.controls ? (workOf(run.context, scenario)?.control() ?? []) : [],
      ),
    );
  // Beside a short lease, the control would delay the workers too much. Each cell reports its errors.
  await controlsOf(cells.filter(({ scenario }) => scenario.lock.leaseMs < longLeaseMs));
  const controls = controlsOf(groups.map(({ lead }) => lead));
  const onServers = groups.filter(
    ({ lead }) => serverFaultsOf(lead.scenario, request.catalog).length > 0,
  );
  const early = new Map<SituationGroup, CellReport>();
  const injectEarly = (some: readonly SituationGroup[]): Promise<unknown> =>
    allEnded(
      some.map((group) =>
        limit(async () => early.set(group, await runner.run(injectionCell(group)))),
      ),
    );
  const reports = new Map<Cell, CellReport>();
  const runSingle = (cell: Cell): Promise<unknown> =>
    limit(async () => reports.set(cell, await runner.run(cell)));
  for (const stage of openingStages(single, request)) await allEnded(stage.map(runSingle));
  const onWorkers = groups.filter((group) => !onServers.includes(group));
  // Faults on servers run beside the control, unless a violation may end the run before them.
  const earlyOnServers = request.failFast !== true && request.live === undefined ? onServers : [];
  if (mostlyWait(request.scenarios) && !takesTurns(request)) {
    await injectEarly([...onWorkers, ...earlyOnServers]);
  } else {
    // The leases of the faults on workers expire before any server goes down.
    await injectEarly(onWorkers);
    await injectEarly(earlyOnServers);
  }
  const tokensSeen = new Map<string, Tokens>();
  await allEnded([
    controls,
    ...groups.map((group) =>
      limit(async () => {
        const injection = early.get(group) ?? (await runner.run(injectionCell(group)));
        const injected = await runner.withReplayedControl(group.lead, injection);
        for (const [cell, report] of await finishGroup(group, injected, tokensSeen, run))
          reports.set(cell, report);
      }),
    ),
    ...single.filter((cell) => !reports.has(cell)).map(runSingle),
  ]);
  const [refusal] = runner.refusals;
  if (refusal !== undefined && runner.refusals.length === groups.length + single.length)
    throw refusal;
  return cells.flatMap((cell) => reports.get(cell) ?? []);
}

/** @param tokensSeen the first tokens with each pattern. Later faults use them, and so share their orders. */
async function finishGroup(
  group: SituationGroup,
  injected: CellReport,
  tokensSeen: Map<string, Tokens>,
  run: CellsRun,
): Promise<ReadonlyMap<Cell, CellReport>> {
  const { scenario, column } = group.lead;
  const prepared = workOf(run.context, scenario);
  const { main } = injected;
  if (prepared === undefined || main === undefined || !isComplete(main))
    return sharedReports(group, injected);
  const needsWorkers = !needsNoWorkers(group.lead);
  const key = [prepared.work.scenario, column.name, tokenPattern(main)].join();
  const tokens = needsWorkers
    ? getOrInsert(tokensSeen, key, () => (main.grants ?? []).map(({ fence }) => fence))
    : growingTokens;
  const planned = plannedOrders(group, prepared, tokens);
  const replay = await replayOrders(group, planned, prepared, run);
  const first = firstViolation(replay.played);
  const confirmation =
    first && needsWorkers
      ? await run.runner.run(confirmationCell(group, first, prepared, run.request.catalog))
      : undefined;
  const execution = needsWorkers ? main : saveReplay(group, main, [...replay.played.values()], run);
  return groupReports(group, {
    ...replay,
    injected: { ...injected, main: execution },
    prepared,
    planned,
    first,
    repeated: ifComparable(confirmation?.main, main),
    ended: run.end.result,
  });
}

/** A confirmation counts only if its fault had the same outcome. */
function ifComparable(
  repeated: ExecutionReport | undefined,
  first: ExecutionReport,
): ExecutionReport | undefined {
  return repeated && isComplete(repeated) && tokenPattern(repeated) === tokenPattern(first)
    ? repeated
    : undefined;
}

function firstViolation(played: GroupReplay['played']): PlayedOrder | undefined {
  return [...played.values()].find(({ result }) => result.violated.length > 0);
}

function isComplete({ steps, faults, cutShort }: ExecutionReport): boolean {
  return (
    cutShort === undefined &&
    steps.every(({ status }) => status === 'done' || status === 'mismatch') &&
    faults.every(({ proven }) => proven)
  );
}

/** Once every invariant is violated, the rest of a long list cannot change a verdict. */
async function playUntilDecided(
  orders: readonly StatementOrder[],
  play: PlayOrder,
  played: Map<StatementOrder, PlayedOrder>,
  tracked: (orders: readonly StatementOrder[]) => Iterable<StatementOrder>,
): Promise<void> {
  const [checked, violated] = [new Set<string>(), new Set<string>()];
  for (const order of tracked(orders)) {
    const result = await play(order);
    played.set(order, { order, result });
    for (const { invariant, verdict } of result.checks) {
      checked.add(invariant);
      if (verdict === 'violated') violated.add(invariant);
    }
    const isDecided = violated.size > 0 && violated.size === checked.size && !order.isBeforeExpiry;
    if (isDecided && orders.length > fewOrders) return;
  }
}

/** A violation still counts if the rest does not run. */
async function replayOrders(
  { lead }: SituationGroup,
  planned: GroupOrders,
  { replayer, time }: PreparedWork,
  { end, context }: CellsRun,
): Promise<GroupReplay> {
  const played = new Map<StatementOrder, PlayedOrder>();
  // The orders of the lead cell come first. They include those of the other cells.
  const lists = [...planned.byCell.values()].reverse();
  const onNote = (note: string): void =>
    context.onNote?.(`${lead.scenario.name}: ${note} for this fault${foundSoFar(played)}`);
  try {
    const pauseMs = await replayer.series(
      end.signal,
      async (play) => {
        for (const orders of lists)
          await playUntilDecided(
            orders,
            (order) => play(order, time.isReal),
            played,
            (all) => replayer.tracked(all, onNote, lead.round),
          );
        const first = firstViolation(played);
        return first && shortestPauseMs(first.order, time, play);
      },
      lead.round,
    );
    const first = needsNoWorkers(lead) ? firstViolation(played) : undefined;
    const replayed = first && (await replayer.repeat(first.order, time.isReal, end.signal));
    return { played, pauseMs, replayed, failure: undefined };
  } catch (error) {
    if (end.result !== undefined) return { played, failure: end.result.problem };
    if (error instanceof FencepostError) return { played, failure: whyNot(error) };
    throw error;
  }
}

function foundSoFar(played: ReadonlyMap<StatementOrder, PlayedOrder>): string {
  const names = new Set([...played.values()].flatMap(({ result }) => result.violated));
  return names.size === 0
    ? ''
    : `. Violated so far: ${[...names].join(', ')} (Ctrl-C prints the report)`;
}
