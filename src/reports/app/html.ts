/** An application report as one HTML page: the violations first, then every trial. */
import type { AppReport, Finding, TrialReport } from '../../domain/run/app-report.ts';
import { element, htmlPage, table, timelineHtml } from '../html-page.ts';
import { trialPicture } from './picture.ts';
import {
  coverageLines,
  expiryNote,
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
    ...report.findings.map((finding) => findingHtml(finding, report)),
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

function findingHtml(finding: Finding, { trials, confirmations }: AppReport): string {
  const trial = [...trials, ...confirmations].find(
    ({ id, expiry }) => id === finding.trial && expiry === finding.expiry,
  );
  return [
    element('h2', violationTitle(finding), finding.confirmed ? 'bad' : 'warn'),
    ...rowLines(finding).map((row) => `<p>${element('code', row)}</p>`),
    list('ol', finding.interleaving),
    trial === undefined ? '' : timeline(trial),
    element('p', `${expiryNote(finding)} Fix: ${finding.fix}`),
    `<p>Replay: ${element('code', finding.replay)}</p>`,
  ].join('\n');
}

function trialHtml(trial: TrialReport, report: AppReport): string {
  const { result, tone } = resultOf([trial], report);
  const facts = [
    `${trial.id}, expiry: ${trial.expiry}`,
    ...trial.violations.flatMap((violation) => [violationTitle(violation), ...rowLines(violation)]),
    ...[trial.note, trial.problem?.message].filter((text) => text !== undefined),
    ...trial.evidence.map(({ source, fact }) => `${source}: ${fact}`),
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
