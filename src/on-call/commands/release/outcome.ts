/** Prints the outcome of `release`. */
import type { Known } from '../../../base/domain/known.ts';
import type { EndedSession, ReleaseResult } from '../../../locks/model/release.ts';
import type { LogResult } from '../../release/act.ts';
import { placeWord } from '../../release-log/audit-log.ts';
import type { ReleaseReport } from '../../release/execute.ts';
import type { PlanRequest, ReleasePlan } from '../../release/plan.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import { toJsonText } from '../../../base/platform/terminal/json.ts';
import { hang, hangFields } from '../../../base/platform/terminal/width.ts';
import { unknownSentence } from '../../reports/words.ts';
import type { Io } from '../../../cli/io.ts';
import { asLines } from '../../../cli/output.ts';
import { targetFlag } from '../../../cli/target-options.ts';
import type { ReleaseCommandOptions } from './options.ts';
import { auditFlags, planJson, releasedOwner } from './output.ts';
import { confirmFlag } from '../common/next-command.ts';

export async function showOutcome(
  plan: ReleasePlan,
  report: ReleaseReport,
  options: ReleaseCommandOptions,
  io: Io,
): Promise<void> {
  const undo =
    canUndo(report) && report.log.kind === 'line'
      ? undoCommand(placeWord(report.log.place), plan.request, options, plan.detail.ref.name)
      : undefined;
  if (options.output === 'json') {
    const { outcome, result, notified, verification, log, successors } = report;
    const executed = log.kind !== 'not-begun' && notified?.told !== false;
    const document = {
      ...planJson(plan),
      executed,
      outcome,
      result: { ...result, undo: undefined },
      undoCommand: undo,
      notified,
      verification,
      log,
      successors,
    };
    await io.tell(`${toJsonText(document)}\n`);
    return;
  }
  await io.tell(
    asLines([
      ...outcomeLines(plan, report, io.columns),
      ...(undo === undefined ? [] : [labeled('undo', undo), ...undoLimit(plan)]),
    ]),
  );
}

function undoLimit({ preview: { undo } }: ReleasePlan): readonly string[] {
  return undo?.can === false
    ? [labeled('', `This restores only the record, and may be refused: ${undo.reason}.`)]
    : [];
}

function canUndo({ outcome, result }: ReleaseReport): boolean {
  return outcome === 'released' && 'undo' in result && result.undo !== undefined;
}

export function undoCommand(
  place: string,
  { interactive, ref }: PlanRequest,
  options: ReleaseCommandOptions,
  name = ref.name,
): string {
  const confirm = interactive ? [] : confirmFlag(name);
  return [
    'fencepost release --undo',
    shellQuote(place),
    ...targetFlag(options),
    ...auditFlags(options),
    '--execute',
    ...confirm,
  ].join(' ');
}

function outcomeLines(
  plan: ReleasePlan,
  report: ReleaseReport,
  columns: number | undefined,
): readonly string[] {
  const { result } = report;
  const heading = [
    outcomeWord(report),
    plan.detail.ref.name,
    `was ${releasedOwner(plan)}`,
    ...logWords(report.log),
  ];
  const lines = [...resultLines(result), ...notifiedLines(report)];
  lines.push(...verificationLines(report));
  if (result.fenceRaisedTo !== undefined) {
    const floor = plan.preview.fenceFloor;
    const at = floor?.can === true ? ` at ${floor.record}` : '';
    const to = `${result.fenceRaisedTo.toString()}${at}`;
    const fences = 'this has no effect unless the resource rejects smaller tokens';
    lines.push(labeled('fence', `raised to ${to}; ${fences}`));
  }
  if (result.session !== undefined) lines.push(labeled('session', result.session.text));
  lines.push(labeled('note', noteOf(result)));
  return [...hangFields(heading, 11, columns), ...lines.flatMap((one) => hang(one, 11, columns))];
}

function verificationLines({ verification, successors = [] }: ReleaseReport): readonly string[] {
  const also = successors.map((record) => labeled('released', `${record}, a disconnected waiter`));
  if (verification === undefined) return also;
  const { note, stillBlocked, outcome, work } = verification;
  const next = outcome === 'free' ? '' : '; run `fencepost show` again';
  if (stillBlocked !== undefined)
    return [...also, labeled('BLOCKED', `${note}; ${stillBlocked}${next}`)];
  const isVerified =
    outcome !== 'unknown' && outcome !== 'came-back' && (work?.state ?? 'resumed') === 'resumed';
  return [
    ...also,
    labeled(isVerified ? 'verified' : 'unverified', note),
    ...(work === undefined ? [] : [labeled('work', `${workWords[work.state]}: ${work.text}`)]),
  ];
}

const workWords = {
  resumed: 'resumed',
  failing: 'STILL BLOCKED',
  'not-seen': 'not seen to resume',
} as const;

function notifiedLines({ notified, result }: ReleaseReport): readonly string[] {
  if (notified?.told !== true) return [];
  const floor = `the resource accepted ${notified.floor.toString()} as its minimum fencing token`;
  const kept = result.outcome === 'released' ? '' : '; no action is required';
  return [labeled('notify', `${floor}${kept}`)];
}

function noteOf({ outcome, session }: ReleaseResult): string {
  switch (outcome) {
    case 'released':
    case 'foreign-removed':
      return `${reportedWords(session)}; a paused process may still write`;
    case 'unknown':
      if (session !== undefined) return `the lock was released; ${reportedWords(session)}`;
      return 'the lock may or may not have been deleted: check with `fencepost show`';
    case 'changed-hands':
    case 'already-gone':
    case 'refused':
      return 'nothing was deleted';
  }
}

/** A holder is notified only if its session ends, and only if it listens for that. */
function reportedWords(session: EndedSession | undefined): string {
  if (session?.ended.kind === 'unknown') return 'the holder may not have been notified';
  return session?.ended.value === true
    ? 'the holder can detect that its session ended'
    : 'the holder was not notified';
}

function outcomeWord({ outcome, result, verification }: ReleaseReport): string {
  if (result.outcome === 'changed-hands' && result.isCount === true) return 'value-changed';
  return verification?.outcome === 'taken-over' && outcome === 'taken-over-by'
    ? `taken-over-by ${verification.owner}`
    : outcome;
}

export function logWords(log: LogResult): readonly string[] {
  switch (log.kind) {
    case 'line':
      return [`log ${placeWord(log.place)}`];
    case 'failed':
      return [`RECORD INCOMPLETE: ${log.reason}`];
    case 'not-begun':
      return [];
  }
}

export function labeled(label: string, text: string): string {
  return `${label.padEnd(10)} ${text}`;
}

function replicaWords(
  replicas: Known<{ readonly confirmed: number; readonly of: number }>,
): string {
  if (replicas.kind === 'unknown') return unknownSentence(replicas);
  const { confirmed, of } = replicas.value;
  const rest = confirmed < of ? '; if another replica is promoted, the lock may reappear' : '';
  return `${confirmed} of ${of} confirmed the release${rest}`;
}

export function resultLines(result: ReleaseResult): readonly string[] {
  switch (result.outcome) {
    case 'released':
      return [
        ...(result.woken.kind === 'unknown' ? [labeled('waiters', result.woken.reason)] : []),
        ...(result.replicas === undefined
          ? []
          : [labeled('replicas', replicaWords(result.replicas))]),
      ];
    case 'already-gone':
      return [];
    case 'changed-hands':
      return [
        labeled('now', result.now),
        ...(result.remedy === undefined ? [] : [labeled('next', result.remedy)]),
      ];
    case 'unknown':
      return [labeled('reason', result.reason)];
    case 'foreign-removed':
      return [
        labeled(
          'removed',
          `${result.removed.join(', ')}: also removed, although acquired after the last check`,
        ),
      ];
    case 'refused':
      return [
        labeled('reason', result.reason),
        ...(result.remedy === undefined ? [] : [labeled('next', result.remedy)]),
      ];
  }
}
