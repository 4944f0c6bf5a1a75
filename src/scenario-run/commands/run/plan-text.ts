/** Renders the plan that `run --dry-run` prints. */
import { isCoreRun } from '../../../chaos/model/core.ts';
import { omissionWord, placedName } from '../../reports/words.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { renderTable } from '../../../base/platform/terminal/table.ts';
import { shownStepText } from '../../file/step-text.ts';
import type { CellPlan, RunPlan } from '../../plan/plan.ts';
import type { RunEstimate } from '../../plan/situation-groups.ts';
import { amount } from '../../../base/domain/amount.ts';
import { formatDuration } from '../../../base/domain/duration.ts';

export function estimateLines(estimate: RunEstimate | undefined): readonly string[] {
  if (estimate === undefined) return [];
  const { durationMs, kills, mostKills, endToEnd } = estimate;
  const duration = formatDuration(Math.ceil(durationMs / 5000) * 5000);
  const most = mostKills > kills ? ` (at most ${amount(mostKills, 'kill')})` : '';
  const orders = Math.max(0, ...estimate.faults.map((fault) => fault.orders));
  return [
    kills === 0
      ? `An estimated ${amount(orders, 'ordering')} of the statements to check for each fault. A long search reports the time that is left.`
      : `About ${duration} and ${amount(kills, 'kill')} of a lock server. A fault is injected once more to confirm a violation${most}.`,
    ...endToEnd.map(
      (name) =>
        `${name} needs the lock service, so each named ordering gets its own fault. Remove it for a faster run.`,
    ),
  ];
}

/** Ends with a line break, unless it is empty. */
export function renderEstimate(estimate: RunEstimate | undefined): string {
  if (estimate === undefined) return '';
  const rows = estimate.faults.map(({ scenario, column, orders, isExhaustive }) => {
    const limit = isExhaustive ? '' : ', each holder interrupted at most once';
    return [`  ${placedName({ scenario, column })}`, `${amount(orders, 'ordering')}${limit}`].map(
      printable,
    );
  });
  const legend =
    'The orderings run on the database alone. One of each fault follows, as steps that you can copy.';
  return `${[...estimateLines(estimate), '', ...renderTable(rows), '', legend].map(printable).join('\n')}\n\n`;
}

/** Ends with a line break. */
export function renderPlan(
  plan: RunPlan & { readonly estimate?: RunEstimate | undefined },
  workerStarted = false,
): string {
  const effects = workerStarted
    ? 'no fault was injected; the worker command was started'
    : 'nothing was touched';
  const lines = [
    ...plan.cells.filter(({ yaml }) => yaml === undefined).flatMap(cellLines),
    ...(plan.estimate?.faults ?? [])
      .flatMap(({ scenario, column }) =>
        plan.cells.filter((cell) => cell.scenario === scenario && cell.column === column),
      )
      .flatMap(generatedLines),
    ...skippedLines(plan),
    `seed ${plan.seed} · plan ${plan.hash.slice(0, 12)} · each ${plan.repeat}x · ${effects}`,
  ];
  return `${lines.map(printable).join('\n')}\n`;
}

function cellLines(cell: CellPlan): readonly string[] {
  const steps = cell.steps.map(({ id, text, span, undo }) => {
    const more = [span, undo === undefined ? undefined : `undo: ${undo}`];
    const notes = more.filter((part) => part !== undefined).join('; ');
    return [`    ${id}`, `${shownStepText(text)}${notes === '' ? '' : `   [${notes}]`}`].map(
      printable,
    );
  });
  const lease = `requested lease ${cell.leaseMs} ms, ends up to ${cell.granularityMs} ms late`;
  return [
    `${placedName(cell)}: ${cell.title}`,
    `  protocol   ${cell.protocol} (${cell.protocolTitle})`,
    `  lease      ${lease}`,
    ...(cell.statements?.map((one) => `  statement  ${one}`) ?? [
      `  resource   accepts ${cell.accept}`,
    ]),
    ...renderTable(steps),
    `  checks     ${cell.invariants.join(', ')}`,
    ...cell.controls.map(({ mutate, how, reason }) =>
      how === 'prevented'
        ? `  control    ${mutate}: prevented by design, ${reason ?? ''}`
        : `  control    ${mutate}: ${controlEffect(how)}`,
    ),
    '',
  ];
}

function controlEffect(how: string): string {
  return how === 'statements'
    ? 'runs the statements without the lock'
    : `disables a protection in the ${how}; must cause a violation`;
}

/** A generated scenario, which can be pasted into its scenario file. */
function generatedLines({
  scenario,
  column,
  title,
  steps,
  yaml = [],
}: CellPlan): readonly string[] {
  const undos = steps.flatMap(({ id, undo }) =>
    undo === undefined ? [] : `# undo of ${id}: ${undo}`,
  );
  return [`# ${placedName({ scenario, column })}: ${title}`, ...undos, ...yaml, ''];
}

/** `core` chooses the scenarios that fit, so only those that lack a permission are listed for it. */
export function skippedLines(plan: RunPlan): readonly string[] {
  return plan.notApplicable
    .filter(({ lacksPermission }) => lacksPermission === true || !isCoreRun(plan))
    .map((one) => `${omissionWord(one)}: ${placedName(one)}: ${one.reason}`);
}
