/** The content of an application report: the violations first, then every trial. */
import { matrixLegend, operationMatrices, pairSentence } from './operations.ts';
import { pairName } from '../../chaos/model/operation-pairs.ts';
import { warningsOf } from '../../chaos/model/app-verdicts.ts';
import type { AppReport, Finding, TrialReport, TrialSpec } from '../../chaos/model/app-report.ts';
import type { InvariantResult } from '../../chaos/result/invariant-results.ts';
import { shortRequest } from '../../chaos/model/short-request.ts';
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
  type TextSpan,
  type TonedText,
} from '../../base/reports/model.ts';
import { problemText } from '../../chaos/reports/problem-text.ts';
import {
  conflictLegend,
  diagnosisLines,
  exhibitAdvice,
  exhibitTitle,
  frameText,
  valueTable,
  type Exhibit,
} from './exhibits.ts';
import { failedExhibits, needGroups } from './findings.ts';
import { gapDetails, gapLines } from './gaps.ts';
import { testInvariants } from './results.ts';
import {
  faultsLegend,
  invariantSentences,
  invariantTable,
} from '../../chaos/reports/invariant-table.ts';
import { scheduleTable } from '../../chaos/reports/timeline/schedule.ts';
import { findingSchedule, schedulePicture, trialOf, trialPicture } from './timeline.ts';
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
import { resultOfTest } from '../../chaos/result/of-test.ts';
import { resultOpening } from '../../chaos/reports/opening.ts';
import { answerLines } from './answers.ts';

/** Longer tables are folded. */
const maxOpenRows = 30;
const maxOpenValues = 8;

export function appDocument(report: AppReport): ReportDocument {
  const { name, outcome, runId, startedAt, tool, trials, planned } = report;
  const servers = serversText(report);
  const first = outcome === 'violated' ? failedExhibits(report)[0] : undefined;
  const finding = first && findingTitle(first);
  const about = `${headline(report)} · run ${runId} · started ${startedAt} · fencepost ${tool}`;
  const { leading, builtIn } = testInvariants(report);
  const notes = (lines: readonly string[]): Content => [
    list(lines.map((line) => prose(line, planned))),
  ];
  return {
    title: `${name}: ${outcome}`,
    verdict: { text: finding ?? summary(report), tone: tones[outcome] },
    blocks: blocksOf([
      first && testViolationPicture(report),
      ...(first ? openingLines(first, leading) : []).map((line) => paragraph(line)),
      paragraph(finding && summary(report)),
      paragraph({ text: about, tone: 'faint' }),
      ...invariantTable(leading),
      ...needGroups(report).map(({ exhibits, ...heading }) =>
        resultSection(
          heading,
          exhibits.flatMap((one) => exhibitBlocks(one, report, one.main === first?.main)),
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
      section('Faults', [list(faultsLegend(leading))], 'appendix'),
      section('Built-in checks of the lock', invariantTable(builtIn), 'appendix'),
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

function findingTitle(exhibit: Exhibit): string {
  const { invariant, summary: sentence, cause, detail } = exhibit.main;
  return `VIOLATED ${invariant} · ${exhibitTitle(exhibit) ?? sentence ?? cause?.text ?? detail}`;
}

/** What held, what broke and what to do next, which a tall picture would push out of view. */
function openingLines(
  { main }: Exhibit,
  results: readonly InvariantResult[],
): readonly TonedText[] {
  return [
    ...invariantSentences(results.filter(({ isDeclared }) => isDeclared)),
    ...diagnosisLines(main).map((text): TonedText => ({ text, tone: 'warn' })),
  ];
}

/** The timeline of the violation with which the page opens. */
export function testViolationPicture(report: AppReport): Picture | undefined {
  const [exhibit] = failedExhibits(report);
  const trial = exhibit && trialOf(exhibit.main, report);
  return trial && schedulePicture(trial);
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

/** @param isDrawn the page opens with its picture */
function exhibitBlocks(exhibit: Exhibit, report: AppReport, isDrawn: boolean): Content {
  const { main, findings } = exhibit;
  const { steps, summary: sentence } = main;
  const trial = trialOf(main, report);
  const [title, legend] = [exhibitTitle(exhibit), conflictLegend(main)];
  const blocks = [
    paragraph(sentence && { text: sentence, style: 'strong' }),
    paragraph(main.operations && pairSentence(main.operations)),
    ...findings.flatMap((one) => evidenceBlocks(one, trial)),
    trial === undefined || isDrawn ? undefined : schedulePicture(trial),
    scheduleTable(findingSchedule(steps, ({ frames = [] }) => frames.map(frameText))),
    paragraph(legend && { text: legend, tone: 'faint' }),
    ...exhibitAdvice(exhibit).map((line) => paragraph(prose(line, trial))),
    paragraph('Replay:'),
    codeBlock(main.replay),
    ...(trial ? outputs(trial) : []),
  ];
  return title === undefined ? blocks : [section(title, blocks)];
}

function evidenceBlocks(finding: Finding, trial: TrialReport | undefined): Content {
  const rows = codeBlock(rowLines(finding).join('\n'));
  const all = valueTable(finding);
  if (all === undefined)
    return [resultSection(prose(violationTitle(finding), trial), [codeBlock(finding.query), rows])];
  const rest = table(all.heads, all.rows.slice(maxOpenValues));
  return [
    table(all.heads, all.rows.slice(0, maxOpenValues)),
    section('All differences', [paragraph(finding.detail), rest, rows], 'folded'),
  ];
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
      isDrawn ? trialPicture(trial) : undefined,
      list(facts.map((fact) => prose(fact, trial))),
      ...outputs(trial),
    ],
    'folded',
  );
}

function outputs({ instances, outcome }: TrialReport): Content {
  if (outcome !== 'violated' && outcome !== 'inconclusive') return [];
  const places = instances.map(({ name, ended, log }) => `Output of ${name} (${ended}): ${log}`);
  return [list(places.map((one) => prose(one)))];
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
