/** Prints the plan and the outcome of a bulk release. */
import { amount } from '../../../base/domain/amount.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { groupBy } from '../../../base/domain/group-by.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { CaptureEnd } from '../../../locks/model/capture.ts';
import { countOf } from '../../../locks/model/counter.ts';
import { hasJobEnded, type LockJob } from '../../../locks/model/job.ts';
import { mayBeData, type LockSnapshot } from '../../../locks/model/lock.ts';
import type { ReleaseOutcome } from '../../../locks/model/release.ts';
import type { BulkReport } from '../../release/bulk-execute.ts';
import type { BulkPlan } from '../../release/bulk-plan.ts';
import type { ReleaseReport } from '../../release/execute.ts';
import { blocks, type Guard } from '../../release/guard.ts';
import type { ReleasePlan } from '../../release/plan.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import { fitMiddle, hang } from '../../../base/platform/terminal/width.ts';
import { jobJson, jobLine } from '../../reports/job.ts';
import { effectLines, withGuardName } from '../../reports/release-plan.ts';
import { workerOf } from '../../reports/owners.ts';
import { routineGuards } from '../../reports/release-verdict.ts';
import { fitSections, heightOf } from '../../reports/show-fit.ts';
import { serverWarnings } from '../../reports/list.ts';
import type { Io } from '../../../cli/io.ts';
import { logWords } from './outcome.ts';
import { releasedOwner, serverWord } from './output.ts';

export interface BulkRow extends Partial<Pick<ReleaseReport, 'verification' | 'log'>> {
  readonly lock: string;
  readonly outcome: ReleaseOutcome | 'ready' | 'not-attempted';
  readonly reason: string;
  readonly refusedBy?: readonly string[];
  readonly job?: LockJob | undefined;
  readonly warnings?: readonly string[];
}

interface BulkView extends Pick<ReleasePlan, 'request' | 'probe' | 'display'> {
  readonly verifyMs: number;
  readonly json: boolean;
  readonly verbose: boolean;
  /** By name. */
  readonly captured: ReadonlyMap<string, LockSnapshot>;
  /** Says what the saved listing could not read. */
  readonly end: CaptureEnd | undefined;
}

export function bulkRows(
  { ready, refused, skipped }: BulkPlan,
  report?: BulkReport,
): readonly BulkRow[] {
  return [
    ...ready.map((plan) => ({
      ...readyRow(plan, report),
      job: plan.reading.job,
      warnings: [...doubtfulGuards(plan).map(withGuardName), ...releaseWarnings(plan)],
    })),
    ...skipped,
    ...refused.map(({ detail, refusedBy, reading }): BulkRow => ({
      lock: detail.ref.name,
      outcome: 'refused',
      reason: refusedBy.map(withGuardName).join('; '),
      refusedBy: refusedBy.map(({ name }) => name),
      job: reading.job,
    })),
  ];
}

/** An override lets the release go ahead, but its doubt remains. */
function doubtfulGuards({ guards, request }: ReleasePlan): readonly Guard[] {
  return guards.filter(
    (guard) => guard.state === 'warn' || (blocks(guard) && request.overrides.has(guard.name)),
  );
}

/** What the plan of a single release, and the listing, say besides the guards. */
function releaseWarnings({ preview, detail }: ReleasePlan): readonly string[] {
  const { warnings, routineWarnings = [] } = preview;
  return [
    ...warnings.filter((text) => !routineWarnings.includes(text)),
    ...serverWarnings(detail.server),
  ];
}

function readyRow(plan: ReleasePlan, bulk: BulkReport | undefined): BulkRow {
  const lock = plan.detail.ref.name;
  const report = bulk?.reports.get(plan);
  if (report === undefined) {
    const reason = `holder ${releasedOwner(plan)}${plan.request.endSession ? '; ends its session' : ''}`;
    return { lock, outcome: bulk === undefined ? 'ready' : 'not-attempted', reason };
  }
  const { outcome, verification, log } = report;
  return {
    lock,
    outcome,
    reason: [explain(report), ...logWords(log)].join('; '),
    verification,
    log,
  };
}

function explain({ result, verification }: ReleaseReport): string {
  if ('reason' in result) return result.reason;
  if ('removed' in result) return `also removed ${result.removed.join(', ')}`;
  if (verification?.stillBlocked !== undefined)
    return `${verification.note}; ${verification.stillBlocked}`;
  if (verification?.work !== undefined) return `${verification.note}; ${verification.work.text}`;
  return 'now' in result ? result.now : (verification?.note ?? 'nothing was deleted');
}

/** With the command and three prompts, the plan fills a screen of 24 lines. */
const screenLines = 20;
const maxOwners = 4;

export async function showBulkPlan(plan: BulkPlan, view: BulkView, io: Io): Promise<void> {
  if (view.json) return io.out(bulkJson(plan, view));
  const rows = bulkRows(plan);
  const width = io.columns ?? 80;
  const top = [
    `Plan for ${serverWord(view)}: ${summaryLine(rows, view)}.`,
    ...ownerLines(rows, view),
  ];
  const doubts = doubtLines(plan, view);
  const bottom = [...undoLines(plan), nextStep(plan, rows.length, view)];
  const whole = [...top, ...rows.map((row) => rowLine(row, view)), ...doubts, ...bottom];
  if (view.verbose || heightOf(whole, width - 4) <= screenLines) return io.out(toText(whole, io));
  const lines = screenLines - 1 - heightOf([...top, ...bottom], width - 4);
  const sections = doubts.slice(0, lines).map((line) => [line, [line]] as const);
  const fitted = fitSections(sections, [], { lines, width: width - 4 }).flatMap(([, own]) =>
    own.map((line, at) => (at === 0 ? line : `    ${line}`)),
  );
  const more = doubts.length > lines ? `${amount(doubts.length - lines, 'more warning')} and ` : '';
  return io.out(toText([...top, ...fitted, `--verbose lists ${more}each lock.`, ...bottom], io));
}

function ownerLines(rows: readonly BulkRow[], view: BulkView): readonly string[] {
  const ownerOf = ({ lock }: BulkRow): string => {
    const { holders } = view.captured.get(lock) ?? {};
    const [holder] = (holders && valueOf(holders)) ?? [];
    return (holder && workerOf(holder)) ?? '(no owner named)';
  };
  const all = [...groupBy(rows, ownerOf)].sort(([, a], [, b]) => b.length - a.length);
  const named = all.slice(0, all.length > maxOwners ? maxOwners - 1 : maxOwners);
  const others = all.slice(named.length).flatMap(([, own]) => own);
  if (others.length > 0) named.push([amount(all.length - named.length, 'other owner'), others]);
  return named.map(([owner, own]) => `  ${fitMiddle(owner, 48)}: ${summaryLine(own, view)}`);
}

/** The most serious first. Each is one line, however many locks it applies to. */
function doubtLines({ ready, refused, skipped }: BulkPlan, view: BulkView): readonly string[] {
  const unproven = ready.filter(({ reading }) => !hasJobEnded(reading.job));
  const perGuard = (
    label: string,
    guards: readonly Guard[],
    describe: (guard: Guard) => string,
  ): string[] =>
    [...groupBy(guards, ({ name }) => name).values()].map((same) =>
      counted(label, same.map(describe)),
    );
  const perText = (label: string, texts: readonly string[]): string[] =>
    [...groupBy(texts, (text) => text.replace(/\S*[\d:/]\S*/g, '')).values()].map((same) =>
      counted(label, same),
    );
  // `--convention` settles the guard, but the listing had this doubt.
  const isDoubted = ({ detail }: ReleasePlan): boolean =>
    detail.recognition.forced && mayBeData(view.captured.get(detail.ref.name) ?? detail);
  const isNotable = ({ name }: Guard): boolean => view.verbose || !routineGuards.includes(name);
  return [
    ...perGuard(
      'REFUSED',
      refused.flatMap((one) => one.refusedBy),
      refusalWords,
    ),
    ...perText(
      'REFUSED',
      skipped.filter(({ outcome }) => outcome === 'refused').map(({ reason }) => reason),
    ),
    ...perText(
      'Warning',
      unproven.map(() => 'not proven stuck, so the holder may still be running'),
    ),
    ...perText(
      'Warning',
      ready.filter(isDoubted).map(() => 'may be application data'),
    ),
    ...perGuard('Warning', ready.flatMap(doubtfulGuards).filter(isNotable), withGuardName),
    ...perText(
      'Warning',
      ready.flatMap((one) => [...effectLines(one.preview.effects), ...releaseWarnings(one)]),
    ),
    ...(view.end?.tallies ?? [])
      .flatMap(({ holes }) => holes)
      .map((gap) => `The saved listing was incomplete: ${gap}`),
    ...perGuard(
      'Not verified',
      ready.flatMap((one) => one.unverified),
      withGuardName,
    ),
  ];
}

function counted(label: string, texts: readonly string[]): string {
  const example = new Set(texts).size > 1 ? 'for example, ' : '';
  return `${label}, ${amount(texts.length, 'lock')}: ${example}${texts[0] ?? ''}`;
}

function undoLines({ ready }: BulkPlan): readonly string[] {
  if (ready.length === 0) return [];
  const reasons = ready.flatMap(({ preview: { undo } }) =>
    undo?.can === false ? undo.reason : [],
  );
  return [
    reasons.length === 0
      ? 'To undo one, pass its ID from `fencepost log` to `release --undo`.'
      : `${amount(reasons.length, 'release')} cannot be undone: ${[...new Set(reasons)].join('; ')}.`,
  ];
}

function nextStep({ ready }: BulkPlan, count: number, { request }: BulkView): string {
  if (ready.length === 0) return 'Nothing to release.';
  if (request.execute)
    return 'Each lock is released only if it has not changed hands since the capture was saved.';
  return `Nothing was changed. To release the ready locks, add --execute${request.interactive ? '' : ` --confirm ${count}`}.`;
}

export function showBulkOutcome(
  plan: BulkPlan,
  report: BulkReport,
  view: BulkView,
  io: Io,
): Promise<void> {
  if (view.json) return io.tell(bulkJson(plan, view, report));
  const attempted = [...report.reports.keys()].map((one) => readyRow(one, report));
  const notable = attempted.filter(
    ({ outcome, verification, log }) =>
      outcome !== 'released' ||
      verification?.outcome !== 'free' ||
      verification.work !== undefined ||
      log?.kind === 'failed',
  );
  const free = attempted.filter(({ verification }) => verification?.outcome === 'free');
  const ending =
    report.stoppedBy === undefined
      ? `Verified after ${formatDuration(view.verifyMs)}: ${free.length} free. A paused holder may still write.`
      : `Stopped before verification finished: ${report.stoppedBy.message}. Run the same command again to continue.`;
  return io.tell(
    toText(
      [
        ...notable.map((row) => rowLine(row, view)),
        `Result: ${summaryLine(bulkRows(plan, report), view)}.`,
        ending,
      ],
      io,
    ),
  );
}

function bulkJson(plan: BulkPlan, view: BulkView, report?: BulkReport): string {
  const { display, request, verifyMs } = view;
  const locks = bulkRows(plan, report);
  const document = {
    schemaVersion,
    target: display,
    context: request.context,
    production: request.production !== undefined,
    executed: report !== undefined,
    observeMs: plan.observeMs,
    verifyMs,
    stoppedBy: report?.stoppedBy?.code,
    summary: countOutcomes(locks),
    locks: locks.map((row) => ({
      ...row,
      isCount: isChangedCount(row, view) || undefined,
      job: row.job && jobJson(row.job),
    })),
  };
  return `${toJsonText(document)}\n`;
}

/** The flag comes first, because a full screen cuts the end. It applies to every lock. */
function refusalWords(guard: Guard): string {
  const { name, level, settledBy, remedy } = guard;
  const flag = settledBy === undefined ? `--override ${name}="…"` : '--holder-stopped "…"';
  const needs = level === 'soft' && name !== 'format-recognised' ? `requires ${flag}: ` : '';
  return [needs + withGuardName(guard), remedy ?? []].flat().join('; ');
}

function countOutcomes(rows: readonly BulkRow[]): Readonly<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (const { outcome } of rows) counts[outcome] = (counts[outcome] ?? 0) + 1;
  return counts;
}

function summaryLine(rows: readonly BulkRow[], view: BulkView): string {
  const counts = [...groupBy(rows, (row) => outcomeWord(row, view))];
  return counts.map(([outcome, { length }]) => `${length} ${outcome}`).join(', ') || 'no locks';
}

/** Its callers change a count too, so a new value shows no new holder. */
function isChangedCount({ lock, outcome }: BulkRow, { captured }: BulkView): boolean {
  const before = captured.get(lock);
  return outcome === 'changed-hands' && before !== undefined && countOf(before) !== undefined;
}

function outcomeWord(row: BulkRow, view: BulkView): string {
  return isChangedCount(row, view) ? 'value-changed' : row.outcome;
}

function rowLine(row: BulkRow, view: BulkView): string {
  const { lock, outcome, reason, job } = row;
  const details = job === undefined ? reason : `${jobLine(job)}; ${reason}`;
  return `${outcomeWord(row, view).padEnd(13)}  ${lock}${outcome === 'already-gone' ? '' : `  ${details}`}`;
}

function toText(lines: readonly string[], { columns }: Io): string {
  return `${lines.flatMap((line) => hang(line, 4, columns)).join('\n')}\n`;
}
