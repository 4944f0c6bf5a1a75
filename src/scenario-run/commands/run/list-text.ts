/** Renders the list of scenarios: one line each, or one block each. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { renderTable } from '../../../base/platform/terminal/table.ts';
import { hang } from '../../../base/platform/terminal/width.ts';
import { oneLine } from '../../../base/reports/writers/terminal.ts';
import type { ListedScenario } from '../../plan/list.ts';

const valueIndent = 14;

/** A scenario is listed under the last situation that has one of its faults. */
const situations: readonly (readonly [heading: string, faults: RegExp])[] = [
  ['The holder is paused or starved', /^(?:pause|starve|exhaust-pool)$/],
  ['The holder crashes', /^crash$/],
  [
    'Requests are lost, late or repeated',
    /^(?:cut|delay|half-open|lose-request|lose-reply|kill-connections|retry-herd)$/,
  ],
  ['A clock jumps', /clock-jump$/],
  [
    'The server ends or forgets the lock',
    /^(?:remove-record|revoke-lease|expire-session|evict|lose-vote|restart-.*)$/,
  ],
  ['The server is full, stalled or resharded', /^(?:fill-memory|pause-writes|migrate-slot)$/],
  [
    'A replica, a primary or the quorum is lost',
    /^(?:.*-primary|lose-replica|lose-server|lose-quorum|failover|change-leader|partition)$/,
  ],
];
const otherHeadings = ['Other faults', 'No fault: contention, and mistakes in the code'] as const;

function headingOf({ faults }: ListedScenario): string {
  const found = situations.findLast(([, names]) => faults.some((fault) => names.test(fault)));
  return found?.[0] ?? otherHeadings[faults.length > 0 ? 0 : 1];
}

/** Ends with a line break. */
export function renderScenarioIndex(scenarios: readonly ListedScenario[]): string {
  const table = renderTable(scenarios.map(({ name, title }) => [name, title].map(oneLine)));
  const lines = [...situations.map(([heading]) => heading), ...otherHeadings].flatMap((heading) => {
    const rows = scenarios.flatMap((one, at) =>
      headingOf(one) === heading ? `  ${table[at] ?? ''}` : [],
    );
    return rows.length === 0 ? [] : [heading, ...rows, ''];
  });
  return `${lines.join('\n')}\nTo begin with the most important ones: fencepost run core --lab\nFor the faults, invariants and requirements of one: fencepost run --list NAME\n`;
}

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
