/** Renders the list of scenarios, one block each. */
import { formatDuration } from '../../../domain/duration.ts';
import { printable } from '../../../platform/terminal/escape.ts';
import { hang } from '../../../platform/terminal/width.ts';

export interface ScenarioView {
  readonly name: string;
  readonly title: string;
  readonly protocol: string;
  readonly faults: readonly string[];
  readonly invariants: readonly string[];
  readonly lab: readonly string[];
  readonly target: readonly string[];
  /** Faults that must be allowed on a target. */
  readonly allow: readonly string[];
  readonly servers: number;
  readonly worker?: readonly string[];
  readonly typicalMs: number;
}

const valueIndent = 14;

/** Ends with a line break. */
export function renderScenarioList(scenarios: readonly ScenarioView[], columns = 100): string {
  const totalMs = scenarios.reduce((sum, { typicalMs }) => sum + typicalMs, 0);
  const lines = [
    ...scenarios.flatMap(blockOf),
    `${scenarios.length} ${scenarios.length === 1 ? 'scenario' : 'scenarios'} · ` +
      `about ${formatDuration(totalMs)} in sequence; up to three run in parallel`,
  ];
  return `${lines.flatMap((line) => hang(printable(line), valueIndent, columns)).join('\n')}\n`;
}

function blockOf(scenario: ScenarioView): readonly string[] {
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

function needsOf(scenario: ScenarioView): readonly string[] {
  const { lab, target, allow, servers, protocol, worker } = scenario;
  const on = lab.join() === target.join() ? 'the same' : target.join(' ');
  const allowed = allow.length === 0 ? '' : ` with --allow ${allow.join(',')}`;
  return [
    `protocol ${protocol}`,
    ...(servers > 1 ? [`${servers} servers or more`] : []),
    ...(worker === undefined ? [] : [`a custom worker (${worker.join(' ')})`]),
    `--lab on ${lab.join(' ')}`,
    target.length === 0 ? 'cannot run with --target' : `--target on ${on}${allowed}`,
  ];
}
