/**
 * Renders a run as JUnit XML: one suite per cell, and one case per invariant, fault and control.
 * Unproven results are errors, so that CI does not pass them. Inapplicable scenarios are skipped
 * cases.
 */
import type { CellReport, RunReport } from '../../domain/run/run-report.ts';
import { escapeXml } from '../../platform/terminal/escape.ts';
import { cellName, controlText, verdictText } from './words.ts';

export interface Case {
  readonly name: string;
  readonly problem:
    | { readonly kind: 'failure' | 'error'; readonly message: string; readonly text: string }
    | undefined;
  /** Why the case was not run. */
  readonly skipped?: string | undefined;
}

export interface Suite {
  readonly name: string;
  readonly cases: readonly Case[];
  readonly tookMs: number;
}

export function renderJunit(report: RunReport): string {
  const suites = report.cells.map((cell) => ({
    name: cellName(cell, report),
    cases: casesOf(cell),
    tookMs: cell.main?.tookMs ?? 0,
  }));
  const cases = report.notApplicable.map(({ scenario, column, reason }) => ({
    name: `${scenario} on ${column}`,
    problem: undefined,
    skipped: reason,
  }));
  if (cases.length > 0) suites.push({ name: 'not applicable', cases, tookMs: 0 });
  const shards = shardCases(report);
  if (shards.length > 0) suites.push({ name: 'shards', cases: shards, tookMs: 0 });
  return junitDocument(suites, report.tookMs);
}

function shardCases({ outcome, merged }: RunReport): readonly Case[] {
  if (outcome === 'empty')
    return [{ name: 'shard', problem: undefined, skipped: 'no scenario was assigned to it' }];
  return (merged?.problems ?? []).map(({ code, message, hint }) => ({
    name: code,
    problem: { kind: 'error', message, text: hint },
  }));
}

export function junitDocument(suites: readonly Suite[], tookMs: number): string {
  const head = `name="fencepost" ${counts(suites.flatMap(({ cases }) => cases))} time="${seconds(tookMs)}"`;
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites ${head}>\n${suites.map(suiteXml).join('')}</testsuites>\n`;
}

function suiteXml({ name, cases, tookMs }: Suite): string {
  const lines = cases.map(({ name: title, problem, skipped }) => {
    const start = `    <testcase classname="${escapeXml(name)}" name="${escapeXml(title)}"`;
    if (problem !== undefined) return `${start}>${problemXml(problem)}</testcase>\n`;
    return skipped === undefined
      ? `${start}/>\n`
      : `${start}><skipped message="${escapeXml(skipped)}"/></testcase>\n`;
  });
  const skipped = cases.filter((one) => one.skipped !== undefined).length;
  const totals = `${counts(cases)}${skipped === 0 ? '' : ` skipped="${skipped}"`}`;
  return `  <testsuite name="${escapeXml(name)}" ${totals} time="${seconds(tookMs)}">\n${lines.join('')}  </testsuite>\n`;
}

function problemXml({ kind, message, text }: NonNullable<Case['problem']>): string {
  return `<${kind} message="${escapeXml(message)}">${escapeXml(text)}</${kind}>`;
}

function counts(cases: readonly Case[]): string {
  const count = (kind: 'failure' | 'error'): number =>
    cases.filter(({ problem }) => problem?.kind === kind).length;
  return `tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}"`;
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(3);
}

function casesOf(cell: CellReport): readonly Case[] {
  return [
    ...(cell.main?.invariants ?? []).filter(({ reportOnly }) => !reportOnly).map(invariantCase),
    ...(cell.main?.faults ?? []).map(faultCase),
    ...cell.controls.map(controlCase),
    ...evidenceCases(cell),
  ];
}

function invariantCase(invariant: NonNullable<CellReport['main']>['invariants'][number]): Case {
  const { verdict, expected, note, witnessLines } = invariant;
  const name = `invariant ${invariant.invariant}`;
  if (verdict === expected) return { name, problem: undefined };
  const proven = verdict === 'violated' || verdict === 'held';
  return {
    name,
    problem: {
      kind: proven ? 'failure' : 'error',
      message: verdictText(invariant),
      text: [note, ...witnessLines].join('\n'),
    },
  };
}

function faultCase(fault: NonNullable<CellReport['main']>['faults'][number]): Case {
  const name = `fault ${fault.fault} of ${fault.target}`;
  if (fault.proven) return { name, problem: undefined };
  const text = fault.evidence
    .filter(({ holds }) => !holds)
    .map(({ source, fact }) => `${source}: ${fact}`)
    .join('\n');
  return {
    name,
    problem: { kind: 'error', message: 'no proof that the injected fault took effect', text },
  };
}

function controlCase(control: CellReport['controls'][number]): Case {
  const name = `control ${control.mutate}`;
  if (control.result === 'went-red' || control.result === 'prevented') {
    return { name, problem: undefined };
  }
  return { name, problem: { kind: 'error', message: controlText(control), text: control.note } };
}

/** One extra case for the cell's remaining problems. */
function evidenceCases({ problems, outcome }: CellReport): readonly Case[] {
  const name = 'evidence';
  if (outcome === 'passed' || problems.length === 0) return [{ name, problem: undefined }];
  const text = problems.join('\n');
  return [{ name, problem: { kind: 'error', message: `the run is ${outcome}`, text } }];
}
