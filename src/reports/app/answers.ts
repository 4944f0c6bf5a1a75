/** The answers with which the report of a test with a lock begins. */
import { amount } from '../../domain/amount.ts';
import { concernsClient, droppedClientTrials } from '../../domain/run/app-answers.ts';
import type { AppReport } from '../../domain/run/app-report.ts';
import { isFailure } from '../../domain/run/app-verdicts.ts';
import type { TonedText } from '../model.ts';
import type { LockAnswer, Renewal } from '../../domain/run/violation.ts';

const renewalTexts: Readonly<Record<Renewal, TonedText>> = {
  renews: { text: 'the client renews its lease during slow work.', tone: 'good' },
  none: {
    text: 'NONE in the background. One step that takes longer than the lease loses the lock.',
    tone: 'warn',
  },
  ineffective: {
    text: 'FAILED. During slow work, the client sent lock requests but lost its lock. They are in the record of the first slow-holder trial.',
    tone: 'warn',
  },
  blocked: {
    text: 'BLOCKED. Other requests waited behind a slow step on the same connection, and the lease ended. Give the lock client its own connection.',
    tone: 'warn',
  },
};

export function answerLines(report: AppReport): readonly TonedText[] {
  const { answers, findings } = report;
  // A sample would seem to retract the answers of the whole test.
  if (answers === undefined || report.origin?.isSample === true) return [];
  const { client, lostLease } = answers;
  const fails = findings.filter(concernsClient).some(isFailure);
  const broken = [
    fails ? 'BROKE ITS CONTRACT.' : 'broke its contract, which does not fail this test.',
    ...client.causes.map(({ text }) => text),
  ];
  const isLate = lostLease.causes.some(({ code }) => code === 'write-after-lease');
  const unsafe = `NOT SAFE.${isLate ? ' No lock client can stop a write that is already on its way.' : ''}`;
  const lines = {
    'Lock client':
      client.verdict === 'violated' ? bad(broken.join(' ')) : withoutBreach(client, report),
    Renewal: renewalLine(report),
    'Writes after a lost lease':
      lostLease.verdict === 'violated' ? bad(unsafe) : withoutStaleWrite(lostLease, report),
  };
  return Object.entries(lines).flatMap(([subject, line]) =>
    line === undefined ? [] : { ...line, text: `${subject}: ${line.text}` },
  );
}

function bad(text: string): TonedText {
  return { text, tone: 'bad' };
}

function heldLine(
  held: string,
  { verdict, trials }: LockAnswer,
  { problems }: AppReport,
): TonedText {
  if (verdict === 'not-exercised')
    return { text: trials > 0 ? 'inconclusive.' : 'not tested.', tone: 'faint' };
  const text = `${held} in ${amount(trials, 'trial')}`;
  return problems.length > 0
    ? { text: `${text}, but the test is incomplete.`, tone: 'warn' }
    : { text: `${text}.`, tone: 'good' };
}

/** A warning names data that was not compared, or an assumption on which a trial passed. */
function withoutStaleWrite(lostLease: LockAnswer, report: AppReport): TonedText {
  const hasWarning = report.trials.some(({ takeover, warnings }) => takeover && warnings);
  if (lostLease.verdict !== 'held' || !hasWarning) return heldLine('safe', lostLease, report);
  const text = `no violation in ${amount(lostLease.trials, 'trial')}, but read the warnings.`;
  return { text, tone: 'warn' };
}

/** It claims the contract only if every trial that could have shown a breach was judged. */
function withoutBreach(client: LockAnswer, report: AppReport): TonedText {
  const { faults = [], trials } = client;
  const shown = faults.length > 0 ? ` (${faults.join(', ')})` : '';
  const dropped = droppedClientTrials(report.trials);
  if (dropped.length > 0) {
    const text = `no breach${shown} in ${amount(trials, 'trial')}, but ${dropped.length} more could not be judged: ${dropped[0]?.note ?? ''}.`;
    return { text, tone: 'warn' };
  }
  if (report.answers?.renewal === 'ineffective')
    return {
      text: 'undecided, which does not fail this test. If this client is meant to renew its lease, it is broken.',
      tone: 'warn',
    };
  const isCutShort =
    report.origin?.only !== undefined ||
    report.progress?.parts.some((part) => part.unfinishedFaults?.length) === true;
  return heldLine(
    `${isCutShort ? 'no breach so far' : 'kept its contract'}${shown}`,
    client,
    report,
  );
}

function renewalLine({ answers, trials }: AppReport): TonedText | undefined {
  if (answers?.renewal !== undefined) return renewalTexts[answers.renewal];
  const note = trials.find(({ fault }) => fault === 'slow-holder')?.note;
  return note === undefined ? undefined : { text: `not tested, because ${note}.`, tone: 'faint' };
}
