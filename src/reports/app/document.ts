/** The content of an application report: the violations first, then every trial. */
import { matrixLegend, operationMatrices, pairSentence } from './operations.ts';
import { pairName } from '../../domain/run/operation-pairs.ts';
import { warningsOf, isFailure } from '../../domain/run/app-verdicts.ts';
import type {
  AppReport,
  Finding,
  ScheduleStep,
  TrialReport,
  TrialSpec,
} from '../../domain/run/app-report.ts';
import { shortRequest } from '../../domain/run/short-request.ts';
import {
  blocksOf,
  codeBlock,
  list,
  paragraph,
  resultSection,
  section,
  table,
  warnings,
  type Block,
  type Content,
  type Picture,
  type ReportDocument,
  type TableCell,
  type TextSpan,
} from '../model.ts';
import { problemText } from '../problem-text.ts';
import { coveredLines } from './covered.ts';
import {
  conflictLegend,
  exhibitAdvice,
  exhibitTitle,
  frameText,
  scheduleText,
  valueTable,
  type Exhibit,
} from './exhibits.ts';
import { needGroups } from './findings.ts';
import { gapDetails, gapLines } from './gaps.ts';
import { testInvariants } from './results.ts';
import { invariantTable } from '../invariant-table.ts';
import { trialPicture } from './picture.ts';
import {
  clusterLines,
  faultTables,
  headline,
  resultOf,
  rowLines,
  serversText,
  summary,
  tones,
  trialTitle,
  violationLines,
  violationTitle,
  type FaultTable,
} from './text.ts';
import { resultOfTest } from '../../domain/result/of-test.ts';
import { resultOpening } from '../opening.ts';
import { answerLines } from './answers.ts';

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

/** Longer tables are folded. */
const maxOpenRows = 30;
const maxOpenValues = 8;

export function appDocument(report: AppReport): ReportDocument {
  const { name, outcome, runId, startedAt, tool, trials, planned } = report;
  const servers = serversText(report);
  const finding = outcome === 'violated' ? firstFinding(report) : undefined;
  const about = `${headline(report)} · run ${runId} · started ${startedAt} · fencepost ${tool}`;
  const { leading, builtIn } = testInvariants(report);
  const notes = (lines: readonly string[]): Content => [
    list(lines.map((line) => prose(line, planned))),
  ];
  return {
    title: `${name}: ${outcome}`,
    verdict: { text: finding ?? summary(report), tone: tones[outcome] },
    blocks: blocksOf([
      paragraph(finding && summary(report)),
      paragraph({ text: about, tone: 'faint' }),
      invariantTable(leading),
      ...needGroups(report).map(({ title, text, tone, exhibits }) =>
        resultSection(
          { text: `${title}: ${text}`, tone },
          exhibits.flatMap((exhibit) => exhibitBlocks(exhibit, report)),
        ),
      ),
      ...warnings([...report.problems.map(problemText), ...warningsOf(trials)]),
      paragraph(report.locationHint && { text: report.locationHint, tone: 'faint' }),
      section('Not covered', notes(gapLines(report))),
      ...operationMatrices(report).map((matrix) =>
        section(matrix.title, [matrix.table, paragraph({ text: matrixLegend, tone: 'faint' })]),
      ),
      section('The lock and the servers', [
        ...answerLines(report).map((line) => paragraph(line)),
        ...resultOpening(resultOfTest(report)),
        paragraph(servers && { text: `Servers: ${servers}`, tone: 'faint' }),
        ...clusterLines(report).map((line) => paragraph(line)),
      ]),
      section('Built-in checks of the lock', [invariantTable(builtIn)], 'appendix'),
      section('Covered', [list(coveredLines(report))], 'appendix'),
      section('Also not covered', notes(gapDetails(report)), 'appendix'),
      section('Results by request', faultTables(report).map(faultSection), 'appendix'),
      section(
        'Trials',
        trials.map((trial) => trialSection(trial, report)),
        'appendix',
      ),
      confirmationsSection(report),
    ]),
  };
}

function firstFinding(report: AppReport): string | undefined {
  const exhibit = needGroups(report)
    .flatMap(({ exhibits }) => exhibits)
    .find(({ main }) => isFailure(main));
  if (exhibit === undefined) return undefined;
  const { invariant, summary: sentence, cause, detail } = exhibit.main;
  return `VIOLATED ${invariant} · ${exhibitTitle(exhibit) ?? sentence ?? cause?.text ?? detail}`;
}

function confirmationsSection(report: AppReport): Block | undefined {
  const trials = report.confirmations.map((one) => trialSection(one, report, ' (natural expiry)'));
  if (trials.length === 0) return undefined;
  const text = 'These trials were repeated with a lease that ran its full time.';
  return section('Confirmations', [paragraph({ text, tone: 'faint' }), ...trials], 'appendix');
}

function faultSection({ fault, heading, operations, rows }: FaultTable): Block | undefined {
  const cells = rows.map(({ channel, request, result }): TextSpan[] => [
    { text: channel },
    { text: request, style: 'code' },
    result,
  ]);
  return section(
    `Fault: ${[fault, operations ? pairName(operations) : []].flat().join(', ')}`,
    [table(['service', heading, 'result'], cells)],
    operations || rows.length > maxOpenRows ? 'folded' : undefined,
  );
}

function exhibitBlocks(exhibit: Exhibit, report: AppReport): Content {
  const { main, findings } = exhibit;
  const { steps, interleaving, summary: sentence } = main;
  const trial = [...report.trials, ...report.confirmations].find(
    ({ id, expiry }) => id === main.trial && expiry === main.expiry,
  );
  const [title, legend] = [exhibitTitle(exhibit), conflictLegend(main)];
  const blocks = [
    paragraph(sentence && { text: sentence, style: 'strong' }),
    paragraph(main.operations && pairSentence(main.operations)),
    ...findings.flatMap((one) => evidenceBlocks(one, trial)),
    list(steps === undefined ? interleaving : [], { ordered: true }),
    table(['step', 'A', 'B'], (steps ?? []).map(scheduleRow), 'schedule'),
    paragraph(legend && { text: legend, tone: 'faint' }),
    ...exhibitAdvice(exhibit).map((line) => paragraph(prose(line, trial))),
    paragraph('Replay:'),
    codeBlock(main.replay),
    ...(trial ? [section('Timeline', [timeline(trial)], 'folded'), ...outputs(trial)] : []),
  ];
  return title === undefined ? blocks : [section(title, blocks)];
}

function evidenceBlocks(finding: Finding, trial: TrialReport | undefined): Content {
  const rows = codeBlock(rowLines(finding).join('\n'));
  const { table: all } = valueTable(finding);
  if (all === undefined)
    return [resultSection(prose(violationTitle(finding), trial), [codeBlock(finding.query), rows])];
  const rest = table(all.heads, all.rows.slice(maxOpenValues));
  return [
    table(all.heads, all.rows.slice(0, maxOpenValues)),
    section('All differences', [paragraph(finding.detail), rest, rows], 'folded'),
  ];
}

function scheduleRow(step: ScheduleStep, index: number): readonly TableCell[] {
  const text = scheduleText(step);
  const span: TextSpan =
    step.conflict === true
      ? { text, tone: 'bad', style: 'strong' }
      : { text, tone: step.folded === undefined ? undefined : 'faint' };
  const frames = (step.frames ?? []).map((frame): TextSpan => ({
    text: frameText(frame),
    style: 'code',
  }));
  const cell = frames.length === 0 ? span : { lines: [span, ...frames] };
  const number = `${index + 1}${step.conflict === true ? ' !' : ''}`;
  return step.instance === 'A' ? [number, cell, ''] : [number, '', cell];
}

/** Each timeline of a large application adds 100 KB to the page. */
const maxPassedTimelines = 40;

function trialSection(trial: TrialReport, report: AppReport, suffix = ''): Block | undefined {
  const facts = [
    `${trial.id}, expiry: ${trial.expiry}`,
    ...violationLines(trial),
    ...[trial.note, trial.problem?.message].filter((text) => text !== undefined),
    ...trial.evidence.map(({ source, fact }) => `${source}: ${fact}`),
    ...(trial.record === undefined ? [] : [`all actions and requests: ${trial.record}`]),
    ...trial.instances.map(({ name, ended, log }) => `${name}: ${ended}; output in ${log}`),
  ];
  const isDrawn = trial.outcome !== 'passed' || report.trials.indexOf(trial) < maxPassedTimelines;
  return section(
    [resultOf([trial], report), ' ', ...prose(trialTitle(trial) + suffix, trial)],
    [
      isDrawn ? timeline(trial) : undefined,
      list(facts.map((fact) => prose(fact, trial))),
      ...outputs(trial),
    ],
    'folded',
  );
}

function outputs({ instances }: TrialReport): Content {
  return instances.map(({ name, ended, output }) =>
    section(`Output of ${name} (${ended})`, [codeBlock(output)], 'folded'),
  );
}

function timeline(trial: TrialReport): Picture {
  return {
    kind: 'picture',
    label: `timeline of ${trial.id}`,
    legend,
    draw: () => trialPicture(trial),
  };
}

/** Sets the requests of these trials that a sentence quotes as code. */
function prose(text: string, trials: TrialReport | readonly TrialSpec[] = []): readonly TextSpan[] {
  const events = 'events' in trials ? trials.events.filter(({ kind }) => kind === 'request') : [];
  const requests = [trials]
    .flat()
    .flatMap(({ point, pair }) => [point.request, pair?.request ?? ''])
    .concat(events.map((event) => event.text))
    // A short form keeps the first word.
    .filter((request) => text.includes(request.split(' ', 1)[0] ?? ''))
    .map(shortRequest)
    .filter((request) => request !== '' && text.includes(request))
    .sort((a, b) => b.length - a.length);
  return withCode(text, [...new Set(requests)]);
}

function withCode(text: string, [request, ...others]: readonly string[]): readonly TextSpan[] {
  if (request === undefined) return [{ text }];
  const code: TextSpan = { text: request, style: 'code' };
  return text
    .split(request)
    .flatMap((part) => [code, ...withCode(part, others)])
    .slice(1);
}
