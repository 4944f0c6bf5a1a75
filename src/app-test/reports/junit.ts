/** The test cases of an application report: one per invariant and fault, one per trial, and one for the evidence as a whole. */
import type { AppReport, TrialReport } from '../../chaos/model/app-report.ts';
import type { CaseResult, TestCase, TestResults } from '../../base/reports/model.ts';
import { stepSentence } from '../../chaos/model/schedule-words.ts';
import { problemText } from '../../chaos/reports/problem-text.ts';
import { invariantCases } from '../../chaos/reports/invariant-table.ts';
import { testInvariants } from './results.ts';
import { adviceLines } from './exhibits.ts';
import { resultOf, serversText, trialTitle, violationLines } from './text.ts';

export function appTestResults(report: AppReport): TestResults {
  const { name, tookMs } = report;
  const casesOf = (trials: readonly TrialReport[], suffix: string): readonly TestCase[] =>
    trials.map((trial) => ({
      name: `${trial.id}${suffix}: ${trialTitle(trial)}`,
      result: trialResult(trial, report),
    }));
  const cases = [
    ...invariantCases(
      testInvariants(report, { withInapplicable: true }).leading,
      report.outcome === 'violated',
    ),
    ...casesOf(report.trials, ''),
    ...casesOf(report.confirmations, ' (natural expiry)'),
    { name: 'evidence', result: evidenceResult(report) },
  ];
  return {
    name: 'fencepost',
    suites: [{ name, cases, tookMs, servers: serversText(report) }],
    tookMs,
  };
}

function evidenceResult({ problems, outcome }: AppReport): CaseResult | undefined {
  if (problems[0] !== undefined)
    return { kind: 'error', message: problems[0].message, details: problems.map(problemText) };
  const isUntested = outcome === 'listed' || outcome === 'empty';
  return isUntested ? { kind: 'skipped', message: 'nothing was tested' } : undefined;
}

function trialResult(trial: TrialReport, report: AppReport): CaseResult | undefined {
  const { problem, outcome, note, violations } = trial;
  if (problem !== undefined)
    return { kind: 'error', message: problem.message, details: [problemText(problem)] };
  if (outcome !== 'violated')
    return note === undefined ? undefined : { kind: 'skipped', message: note };
  if (violations.every(({ tolerated }) => tolerated !== undefined)) {
    const risks = violations.map(({ invariant, tolerated = '' }) => `${invariant}: ${tolerated}`);
    return { kind: 'skipped', message: `accepted risk, ${risks.join('; ')}` };
  }
  const { text, tone } = resultOf([trial], report);
  const advice = report.findings
    .filter((finding) => finding.trial === trial.id)
    .flatMap((one) => [
      ...one.steps.map(stepSentence),
      ...adviceLines([one]),
      `Replay: ${one.replay}`,
    ]);
  const summaries = violations.flatMap(({ summary }) => summary ?? []);
  const details = [...summaries, ...violationLines(trial), ...advice];
  return { kind: tone === 'bad' ? 'failure' : 'error', message: text, details };
}
