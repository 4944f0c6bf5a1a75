/** An application report as one HTML page: the violations first, then every trial. */
import type { AppReport, Step, TrialReport } from '../../domain/run/app-report.ts';
import { element, htmlPage, table, timelineHtml } from '../html-page.ts';
import {
  adviceLines,
  conflictLegend,
  needGroups,
  stepText,
  verdictRows,
  type Exhibit,
} from './findings.ts';
import { trialPicture } from './picture.ts';
import {
  coverageLines,
  faultTables,
  headline,
  problemText,
  resultOf,
  rowLines,
  summary,
  tones,
  trialTitle,
  violationTitle,
  type FaultTable,
} from './text.ts';

const legend = [
  'events in order, not to scale',
  'bar: lock held',
  'hatched: paused',
  '● accepted',
  '✕ no effect',
  '△ not delivered or blocked',
  '◇ fault or end of lease',
];

export function renderAppHtml(report: AppReport): string {
  const { name, outcome, runId, startedAt, tool, trials } = report;
  const coverage = coverageLines(report);
  return htmlPage(`${name}: ${outcome}`, [
    element('h1', summary(report), tones[outcome]),
    element(
      'p',
      `${headline(report)} · run ${runId} · started ${startedAt} · fencepost ${tool}`,
      'faint',
    ),
    ...report.problems.map((problem) => element('p', problemText(problem), 'warn')),
    ...needGroups(report).flatMap(({ title, result, tone, exhibits }) => [
      element('h2', `${title}: ${result}`, tone),
      ...exhibits.map((exhibit) => exhibitHtml(exhibit, report)),
    ]),
    table(
      'Invariants',
      ['invariant', 'verdict'],
      verdictRows(report).map(
        ({ invariant, result, tone }) =>
          `<tr>${element('td', invariant)}${element('td', result, tone)}</tr>`,
      ),
    ),
    ...faultTables(report).map(tableHtml),
    coverage.length === 0 ? '' : element('h3', 'Not covered') + list('ul', coverage),
    trials.length === 0 ? '' : element('h2', 'Trials'),
    ...[...trials, ...report.confirmations].map((trial) => trialHtml(trial, report)),
  ]);
}

function tableHtml({ fault, heading, rows }: FaultTable): string {
  const lines = rows.map(
    ({ channel, request, result, tone }) =>
      `<tr>${element('td', channel)}${element('td', request)}${element('td', result, tone)}</tr>`,
  );
  return table(`Fault: ${fault}`, ['service', heading, 'result'], lines);
}

function exhibitHtml({ findings, steps, lines, replay }: Exhibit, report: AppReport): string {
  const [first] = findings;
  const trial = [...report.trials, ...report.confirmations].find(
    ({ id, expiry }) => id === first?.trial && expiry === first.expiry,
  );
  const legend = conflictLegend(steps);
  return [
    ...findings.flatMap((finding) => [
      element('h3', violationTitle(finding)),
      ...rowLines(finding).map((row) => `<p>${element('code', row)}</p>`),
    ]),
    steps.length === 0 ? list('ol', lines) : scheduleHtml(steps),
    legend === undefined ? '' : element('p', legend, 'faint'),
    ...[...new Set(findings.flatMap(adviceLines))].map((line) => element('p', line)),
    `<p>Replay: ${element('code', replay)}</p>`,
    trial === undefined ? '' : `<details><summary>Timeline</summary>${timeline(trial)}</details>`,
  ].join('\n');
}

function scheduleHtml(steps: readonly Step[]): string {
  const rows = steps.map((step, index) => {
    const className =
      step.conflict === true ? 'conflict' : step.folded === undefined ? undefined : 'faint';
    const cells = [element('td', stepText(step), className), '<td></td>'];
    const number = element('td', `${index + 1}${step.conflict === true ? ' !' : ''}`);
    return `<tr>${number}${(step.instance === 'A' ? cells : cells.reverse()).join('')}</tr>`;
  });
  return `<div class="schedule">${table('', ['step', 'A', 'B'], rows)}</div>`;
}

function trialHtml(trial: TrialReport, report: AppReport): string {
  const { result, tone } = resultOf([trial], report);
  const facts = [
    `${trial.id}, expiry: ${trial.expiry}`,
    ...trial.violations.flatMap((violation) => [violationTitle(violation), ...rowLines(violation)]),
    ...[trial.note, trial.problem?.message].filter((text) => text !== undefined),
    ...trial.evidence.map(({ source, fact }) => `${source}: ${fact}`),
    ...(trial.record === undefined ? [] : [`all actions and requests: ${trial.record}`]),
    ...trial.instances.map(({ name, ended, log }) => `${name}: ${ended}; output in ${log}`),
  ];
  return `<details><summary>${element('span', result, tone)} ${element('span', trialTitle(trial))}</summary>${timeline(trial)}${list('ul', facts)}</details>`;
}

function timeline(trial: TrialReport): string {
  return timelineHtml(trialPicture(trial), `timeline of ${trial.id}`, legend);
}

function list(tag: 'ul' | 'ol', lines: readonly string[]): string {
  return `<${tag}>${lines.map((line) => element('li', line)).join('')}</${tag}>`;
}
