/** Builds one shell command that collects all the missing evidence of a checklist. */
import type { ChecklistReport, NeededEvidence } from '../model/checklist.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';

export interface CommandContext {
  readonly auditFile: string;
  /** Undefined for the default folder. */
  readonly runsFolder: string | undefined;
  /** The matrix column for scenarios that name none. */
  readonly column: string | undefined;
  /** The argument of `run` for a scenario name. */
  readonly scenarioArgument: (name: string) => string;
}

const lineWidth = 76;

/** Empty if no command can add evidence. If one part of the command fails, the next part still runs. */
export function nextCommand({ points }: ChecklistReport, context: CommandContext): string {
  const needs = points
    .filter(({ state }) => state !== 'answered')
    .flatMap(({ sources }) => sources.flatMap(({ need }) => need ?? []));
  const out = context.runsFolder === undefined ? [] : [`--out ${shellQuote(context.runsFolder)}`];
  const audit = needs.some(({ kind }) => kind === 'check')
    ? [[`fencepost audit -o json > ${shellQuote(context.auditFile)}`]]
    : [];
  const runs = [...runCommands(needs, context), ...testCommands(needs)];
  return [...audit, ...runs.map((words) => [...words, ...out])].map(wrap).join('; \\\n');
}

function runCommands(
  needs: readonly NeededEvidence[],
  context: CommandContext,
): readonly string[][] {
  const scenarios = needs.filter((need) => need.kind === 'scenario');
  return group(scenarios.map(({ column = context.column, name }) => [column, name])).map(
    ([column, names]) => [
      'fencepost run',
      ...names.map((name) => shellQuote(context.scenarioArgument(name))),
      '--lab',
      ...(column === undefined ? [] : [`--matrix ${shellQuote(column)}`]),
    ],
  );
}

function testCommands(needs: readonly NeededEvidence[]): readonly string[][] {
  const tests = needs.filter((need) => need.kind === 'test');
  return group(tests.map(({ file, fault }) => [file, fault])).map(([file, faults]) => [
    'fencepost test',
    ...(file === undefined ? [] : [shellQuote(file)]),
    '--lab',
    `--fault ${faults.includes('all') ? 'all' : shellQuote(faults.join(','))}`,
  ]);
}

/** The distinct values of each key. */
function group<Key>(entries: readonly (readonly [Key, string])[]): readonly [Key, string[]][] {
  const groups = new Map<Key, Set<string>>();
  for (const [key, value] of entries)
    groups.set(key, (groups.get(key) ?? new Set<string>()).add(value));
  return [...groups].map(([key, values]) => [key, [...values]]);
}

function wrap(words: readonly string[]): string {
  return words.reduce((text, word) => {
    const width = text.length - text.lastIndexOf('\n') + word.length;
    return `${text}${width > lineWidth ? ' \\\n  ' : ' '}${word}`;
  });
}
