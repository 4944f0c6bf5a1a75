/** What a test shows about the lock itself, beside the team's invariants. */
import { concernsClient, droppedClientTrials } from '../../chaos/model/app-answers.ts';
import type { AppReport } from '../../chaos/model/app-report.ts';
import { isFailure } from '../../chaos/model/app-verdicts.ts';
import type { TonedText } from '../../base/reports/model.ts';
import type { LockAnswer, Renewal } from '../../chaos/model/violation.ts';

const renewalTexts: Readonly<Record<Renewal, TonedText>> = {
  renews: { text: 'the client renews its lease during slow work.', tone: 'good' },
  none: {
    text: 'none in the background. One step that takes longer than the lease loses the lock.',
    tone: 'warn',
  },
  ineffective: {
    text: 'during slow work, the client sent lock requests but lost its lock. If it is meant to renew its lease, check those requests in the record of the first slow-holder trial.',
    tone: 'warn',
  },
  blocked: {
    text: 'other requests waited behind a slow step on the same connection, and the lease ended. Give the lock client its own connection.',
    tone: 'warn',
  },
};

export function answerLines(report: AppReport): readonly TonedText[] {
  const { answers } = report;
  // A sample would seem to retract the answers of the whole test.
  if (answers === undefined || report.origin?.isSample === true) return [];
  const lines = {
    'Lock handling': handlingLine(answers.client, report),
    Renewal: answers.renewal && renewalTexts[answers.renewal],
  };
  return Object.entries(lines).flatMap(([subject, line]) =>
    line === undefined ? [] : { ...line, text: `${subject}: ${line.text}` },
  );
}

/** Undefined if a finding says it. The checks held only if every trial that could have broken one was judged. */
function handlingLine(client: LockAnswer, report: AppReport): TonedText | undefined {
  const { findings, problems, origin, progress, trials } = report;
  if (findings.filter(concernsClient).some(isFailure)) return undefined;
  if (client.verdict === 'violated') {
    const causes = client.causes.map(({ text }) => text);
    return { text: [harmlessViolationText(report), ...causes].join(' '), tone: 'warn' };
  }
  if (client.trials === 0) return { text: 'not tested.', tone: 'faint' };
  if (client.verdict !== 'held') return { text: 'inconclusive.', tone: 'warn' };
  const isIncomplete =
    problems.length + droppedClientTrials(trials).length > 0 ||
    (origin?.only ?? origin?.isCore) !== undefined ||
    progress.parts.some((part) => part.unfinishedFaults?.length);
  return isIncomplete
    ? { text: 'the built-in checks held so far, but not every case was tested.', tone: 'warn' }
    : { text: 'the built-in checks held.', tone: 'good' };
}

/** Why a violation of a built-in check is no finding of the test. */
function harmlessViolationText({ trials, confirmations }: AppReport): string {
  const breached = [...trials, ...confirmations].filter(({ breaches = [] }) => breaches.length > 0);
  const faults = [...new Set(breached.map(({ fault }) => fault))];
  return faults.length === 0
    ? 'the file accepts a violation of a built-in check.'
    : `a built-in check was violated under ${faults.join(', ')}. That is only a warning, because no invariant showed any damage there.`;
}
