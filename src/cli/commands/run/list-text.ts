/** Renders the list of scenarios, one block each. */
import { formatDuration } from '../../../domain/duration.ts';
import { printable } from '../../../platform/terminal/escape.ts';
import { hang } from '../../../platform/terminal/width.ts';
import type { ListedScenario } from '../../../scenario-run/plan/list.ts';

const valueIndent = 14;

/** Ends with a line break. */
export function renderScenarioList(scenarios: readonly ListedScenario[], columns = 100): string {
  const totalMs = scenarios.reduce((sum, { typicalMs }) => sum + typicalMs, 0);
  const lines = [
    ...scenarios.flatMap(blockOf),
    `${scenarios.length} ${scenarios.length === 1 ? 'scenario' : 'scenarios'} · ` +
      `about ${formatDuration(totalMs)} in sequence; up to three run in parallel`,
  ];
  return `${lines.flatMap((line) => hang(printable(line), valueIndent, columns)).join('\n')}\n`;
}

function blockOf(scenario: ListedScenario): readonly string[] {
  const { name, title, faults, typicalMs } = scenario;
  return [
    `${name}: ${title}`,
    `  faults      ${faults.join(', ') || 'none'}`,
    `  invariants  ${scenario.invariants.join(', ')}`,
    `  needs       ${needsOf(scenario).join('; ')}`,
    `  takes       about ${formatDuration(typicalMs)}`,
    '',
  ];
}

function needsOf(scenario: ListedScenario): readonly string[] {
  const { lab, target, allow, servers, protocol, worker } = scenario;
  const on = lab.join() === target.join() ? 'the same' : target.join(' ');
  const allowed = allow.length === 0 ? '' : ` with --allow ${allow.join(',')}`;
  return [
    `protocol ${protocol}`,
    ...(servers > 1 ? [`${servers} servers or more`] : []),
    ...(worker === undefined ? [] : [`a custom worker (${worker.join(' ')})`]),
    lab.length === 0 ? 'cannot run with --lab' : `--lab on ${lab.join(' ')}`,
    target.length === 0 ? 'cannot run with --target' : `--target on ${on}${allowed}`,
  ];
}
