/** An application report as one HTML page: the violations first, then every trial. */
import type {
  AppReport,
  ScheduleStep,
  TrialReport,
  TrialSpec,
  Violation,
} from '../../domain/run/app-report.ts';
import { shortRequest } from '../../domain/run/short-request.ts';
import { escapeXml } from '../../platform/terminal/escape.ts';
import { element, htmlPage, table, timelineHtml } from '../writers/html.ts';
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

type Trials = TrialReport | readonly TrialSpec[];

const legend = [
  'events in order, not to scale',
  'bar: lock held',
  'hatched: paused',
  '● accepted',
  '✕ no effect',
  '△ not delivered or blocked',
  '◇ fault or end of lease',
  '! conflict',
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
    coverage.length === 0
      ? ''
      : element('h3', 'Not covered') + list('ul', coverage, report.planned),
    trials.length === 0 ? '' : element('h2', 'Trials'),
    ...trials.map((trial) => trialHtml(trial, report)),
    ...confirmationsHtml(report),
  ]);
}

function confirmationsHtml(report: AppReport): readonly string[] {
  if (report.confirmations.length === 0) return [];
  return [
    element('h2', 'Confirmations'),
    element('p', 'These trials were repeated with a lease that ran its full time.', 'faint'),
    ...report.confirmations.map((trial) => trialHtml(trial, report, ' (natural expiry)')),
  ];
}

function tableHtml({ fault, heading, rows }: FaultTable): string {
  const lines = rows.map(
    ({ channel, request, result, tone }) =>
      `<tr>${element('td', channel)}<td>${element('code', request)}</td>${element('td', result, tone)}</tr>`,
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
    ...findings.map((one) => `<h3>${prose(violationTitle(one), trial)}</h3>${queryHtml(one)}`),
    steps.length === 0 ? list('ol', lines) : scheduleHtml(steps),
    legend === undefined ? '' : element('p', legend, 'faint'),
    ...[...new Set(findings.flatMap(adviceLines))].map((line) => `<p>${prose(line, trial)}</p>`),
    `<p>Replay: ${element('code', replay)}</p>`,
    trial === undefined ? '' : `<details><summary>Timeline</summary>${timeline(trial)}</details>`,
    trial === undefined ? '' : outputHtml(trial),
  ].join('\n');
}

/** The query of an invariant, and the rows that show the violation. */
function queryHtml(violation: Violation): string {
  return [violation.query ?? '', rowLines(violation).join('\n')]
    .filter((text) => text !== '')
    .map(preformatted)
    .join('');
}

function outputHtml({ instances }: TrialReport): string {
  return instances
    .filter(({ output = '' }) => output !== '')
    .map(
      ({ name, ended, output = '' }) =>
        `<details>${element('summary', `Output of ${name} (${ended})`)}${preformatted(output)}</details>`,
    )
    .join('');
}

function preformatted(text: string): string {
  return element('pre', text.replaceAll('\r\n', '\n').replaceAll('\t', '    '));
}

/** Escapes a sentence, and sets the requests of these trials that it quotes as code. */
function prose(text: string, trials: Trials = []): string {
  const events = 'events' in trials ? trials.events.filter(({ kind }) => kind === 'request') : [];
  const requests = [trials]
    .flat()
    .flatMap(({ point, pair }) => [point.request, pair?.request ?? ''])
    .concat(events.map((event) => event.text))
    .map(shortRequest)
    .filter((request) => request !== '' && text.includes(request))
    .sort((a, b) => b.length - a.length);
  return withCode(text, [...new Set(requests)]);
}

function withCode(text: string, [request, ...others]: readonly string[]): string {
  if (request === undefined) return escapeXml(text);
  return text
    .split(request)
    .map((part) => withCode(part, others))
    .join(element('code', request));
}

function scheduleHtml(steps: readonly ScheduleStep[]): string {
  const rows = steps.map((step, index) => {
    const className =
      step.conflict === true ? 'conflict' : step.folded === undefined ? undefined : 'faint';
    const cells = [element('td', stepText(step), className), '<td></td>'];
    const number = element('td', `${index + 1}${step.conflict === true ? ' !' : ''}`);
    return `<tr>${number}${(step.instance === 'A' ? cells : cells.reverse()).join('')}</tr>`;
  });
  return `<div class="schedule">${table('', ['step', 'A', 'B'], rows)}</div>`;
}

function trialHtml(trial: TrialReport, report: AppReport, suffix = ''): string {
  const { result, tone } = resultOf([trial], report);
  const facts = [
    `${trial.id}, expiry: ${trial.expiry}`,
    ...trial.violations.flatMap((violation) => [violationTitle(violation), ...rowLines(violation)]),
    ...[trial.note, trial.problem?.message].filter((text) => text !== undefined),
    ...trial.evidence.map(({ source, fact }) => `${source}: ${fact}`),
    ...(trial.record === undefined ? [] : [`all actions and requests: ${trial.record}`]),
    ...trial.instances.map(({ name, ended, log }) => `${name}: ${ended}; output in ${log}`),
  ];
  const title = `${element('span', result, tone)} <span>${prose(trialTitle(trial) + suffix, trial)}</span>`;
  return `<details><summary>${title}</summary>${timeline(trial)}${list('ul', facts, trial)}${outputHtml(trial)}</details>`;
}

function timeline(trial: TrialReport): string {
  return timelineHtml(trialPicture(trial), `timeline of ${trial.id}`, legend);
}

function list(tag: 'ul' | 'ol', lines: readonly string[], trials?: Trials): string {
  return `<${tag}>${lines.map((line) => `<li>${prose(line, trials)}</li>`).join('')}</${tag}>`;
}
