/** An application report as JUnit XML: one case per trial, and one for the evidence as a whole. */
import type { AppReport, TrialReport } from '../../domain/run/app-report.ts';
import { junitDocument, type Case } from '../run/junit.ts';
import { adviceLines } from './findings.ts';
import { problemText, resultOf, rowLines, trialTitle, violationTitle } from './text.ts';

export function renderAppJunit(report: AppReport): string {
  const { name, problems, tookMs, outcome } = report;
  const text = problems.map(problemText).join('\n');
  const evidence: Case = {
    name: 'evidence',
    problem:
      problems[0] === undefined ? undefined : { kind: 'error', message: problems[0].message, text },
    skipped: outcome === 'listed' || outcome === 'empty' ? 'nothing was tested' : undefined,
  };
  const cases = [
    ...report.trials.map((trial) => caseOf(trial, '', report)),
    ...report.confirmations.map((trial) => caseOf(trial, ' (natural expiry)', report)),
    evidence,
  ];
  return junitDocument([{ name, cases, tookMs }], tookMs);
}

function caseOf(trial: TrialReport, suffix: string, report: AppReport): Case {
  const name = `${trial.id}${suffix}: ${trialTitle(trial)}`;
  if (trial.problem !== undefined) {
    return {
      name,
      problem: { kind: 'error', message: trial.problem.message, text: problemText(trial.problem) },
    };
  }
  if (trial.outcome !== 'violated') return { name, problem: undefined, skipped: trial.note };
  if (trial.violations.every(({ tolerated }) => tolerated !== undefined)) {
    const risks = trial.violations.map(
      ({ invariant, tolerated = '' }) => `${invariant}: ${tolerated}`,
    );
    return { name, problem: undefined, skipped: `accepted risk, ${risks.join('; ')}` };
  }
  const { result, tone } = resultOf([trial], report);
  const lines = [
    ...trial.violations.flatMap((violation) => [violationTitle(violation), ...rowLines(violation)]),
    ...report.findings
      .filter((finding) => finding.trial === trial.id)
      .flatMap((finding) => [
        ...finding.interleaving,
        ...adviceLines(finding),
        `Replay: ${finding.replay}`,
      ]),
  ];
  return {
    name,
    problem: {
      kind: tone === 'bad' ? 'failure' : 'error',
      message: result,
      text: lines.join('\n'),
    },
  };
}
