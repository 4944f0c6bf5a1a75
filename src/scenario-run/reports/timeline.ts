/** The schedule and the picture of an execution, in the form that `test` also uses. */
import { lockChannel } from '../../chaos/model/app-report.ts';
import type { RunEvent } from '../../chaos/model/run-event.ts';
import type { CellReport, ExecutionReport } from '../../chaos/model/run-report.ts';
import { withCommits, type StatementReport } from '../../chaos/model/sql-work.ts';
import { paragraph, type Content, type Picture, type TonedText } from '../../base/reports/model.ts';
import {
  requestLabel,
  shortLabel,
  timelinePicture,
  type PictureEvent,
} from '../../chaos/reports/timeline/picture.ts';
import { orderSentence } from '../../chaos/reports/timeline/order.ts';
import {
  scheduleTable,
  type Schedule,
  type ScheduleLine,
} from '../../chaos/reports/timeline/schedule.ts';

/** A longer statement is shown in full only the first time. */
const maxRepeatedChars = 300;
const excerptChars = 60;

/** One step, as a line and as a part of the picture. */
interface TimelineStep {
  readonly line: ScheduleLine;
  readonly drawn: Omit<PictureEvent, 'actor' | 'about' | 'conflict'>;
}

type TimelineSource = Pick<CellReport, 'situation'> & {
  readonly main?: Pick<ExecutionReport, 'events' | 'statements' | 'invariants'> | undefined;
};

export function cellSchedule(cell: TimelineSource): Schedule {
  const lines = stepsOf(cell).map(({ line }) => line);
  return { noun: 'worker', actors: actorsOf(lines), lines };
}

/** Undefined if nothing names a worker, so that there would be no lane. */
export function cellPicture(cell: CellReport): Picture | undefined {
  const { events = [], statements = [] } = cell.main ?? {};
  if (statements.length === 0 && events.every(({ worker }) => worker === '')) return undefined;
  return timelinePicture(`timeline of ${cell.scenario}`, () => {
    return { actors: cellSchedule(cell).actors, events: pictureEvents(cell) };
  });
}

function cellOrder(cell: CellReport): string | undefined {
  return orderSentence(pictureEvents(cell));
}

export function orderLine(cell: CellReport | undefined): readonly TonedText[] {
  const text = cell && cellOrder(cell);
  return text === undefined ? [] : [{ text, tone: 'faint' }];
}

function pictureEvents(cell: CellReport): readonly PictureEvent[] {
  return stepsOf(cell).map(({ line: { actor, text, conflict }, drawn }) => ({
    ...drawn,
    actor,
    conflict,
    about: text,
  }));
}

export function scheduleBlocks(cell: TimelineSource): Content {
  const schedule = cellSchedule(cell);
  const legend = conflictLegend(schedule, cell);
  return [scheduleTable(schedule), paragraph(legend && { text: legend, tone: 'faint' })];
}

export function conflictLegend({ lines }: Schedule, { main }: TimelineSource): string | undefined {
  if (!lines.some(({ conflict }) => conflict)) return undefined;
  return main?.events?.some(({ conflict }) => conflict) === true
    ? '! marks the steps that show the violation.'
    : '! marks the writes of a worker after another had acquired the lock.';
}

function actorsOf(lines: readonly ScheduleLine[]): readonly string[] {
  return [...new Set(lines.flatMap(({ actor }) => actor ?? []))].sort();
}

function stepsOf(cell: TimelineSource): readonly TimelineStep[] {
  const { events = [] } = cell.main ?? {};
  const placed = [
    ...events.map((event) => ({ at: event.position, step: eventStep(event, cell) })),
    ...statementSteps(cell),
  ];
  return placed.sort((a, b) => a.at - b.at).map(({ step }) => step);
}

function withReply(text: string, reply: string | undefined): string {
  return reply === undefined || reply === '' ? text : `${text} (${reply})`;
}

const eventLabels: Readonly<Partial<Record<RunEvent['kind'], string>>> = {
  pause: 'paused',
  expire: 'lease ended',
};
const outcomeTones = { ok: 'ok', fail: 'refused', unknown: 'unknown' } as const;

function eventStep(event: RunEvent, cell: TimelineSource): TimelineStep {
  const { kind, worker, evidence, atMs } = event;
  const conflict = event.conflict ?? isLateRequest(event, cell);
  const text = eventText(event, cell);
  const details = cell.situation === undefined && evidence ? [evidence] : [];
  return {
    line: { actor: worker, text, conflict, details },
    drawn: {
      kind: kind === 'fault' ? 'note' : kind,
      label: eventLabel(event, cell),
      channel: laneOf(event),
      tone: toneOf(event),
      atMs,
    },
  };
}

function tokenText(
  { worker, fence }: RunEvent,
  { situation, main }: TimelineSource,
): string | undefined {
  // The orders of a fault may have run with the equivalent tokens of another fault.
  const bound = situation && main?.statements?.find((one) => one.worker === worker)?.fence;
  return fence && `token ${bound ?? fence}`;
}

function eventText(event: RunEvent, cell: TimelineSource): string {
  const { text, outcome, channel, reply = '' } = event;
  const answer = outcome === 'fail' && channel !== undefined ? `refused: ${reply}` : reply;
  return withReply(text, [tokenText(event, cell), answer].filter(Boolean).join('; '));
}

function eventLabel(event: RunEvent, cell: TimelineSource): string {
  const { kind, text, subject = text } = event;
  if (kind === 'acquire') return withReply(subject, tokenText(event, cell));
  return eventLabels[kind] ?? shortLabel(subject);
}

/** A grant and its release are the ends of a bar in the lane of their worker. */
function laneOf({ kind, outcome, channel }: RunEvent): string | undefined {
  if (kind === 'acquire' || (kind === 'release' && outcome === 'ok')) return undefined;
  return channel === 'lock' ? lockChannel : channel;
}

function toneOf({ kind, outcome }: RunEvent): PictureEvent['tone'] {
  if (outcome !== undefined) return outcomeTones[outcome];
  return kind === 'resume' ? 'ok' : 'gone';
}

/** A single statement that commits at once needs no line for that. */
function statementSteps(
  cell: TimelineSource,
): readonly { readonly at: number; readonly step: TimelineStep }[] {
  const { events = [], statements = [] } = cell.main ?? {};
  const turns = withCommits(statements);
  return turns.flatMap(({ statement, isCommit }, at) => {
    if (!isCommit) {
      const isRepeat = statements.find(({ text }) => text === statement.text) !== statement;
      return { at, step: statementStep(statement, isRepeat, isLateWrite(statement, at, cell)) };
    }
    const isImmediate =
      turns[at - 1]?.statement === statement && !events.some(({ position }) => position === at);
    if (isImmediate && /\d$/.test(statement.statement)) return [];
    const line = { actor: statement.worker, text: 'COMMIT' };
    const drawn = { kind: 'request', channel: 'database', label: 'COMMIT', tone: 'ok' } as const;
    return { at, step: { line, drawn } };
  });
}

/** Whether the timeline marks a write of a worker after another had acquired the lock. */
export function hasLateWrite(cell: TimelineSource): boolean {
  return marksLateWrites(cell) && stepsOf(cell).some(({ line }) => line.conflict);
}

/** An invariant about the data has no witness that could be marked instead. */
function marksLateWrites({ main }: TimelineSource): boolean {
  const { events = [], invariants = [] } = main ?? {};
  const isViolated = invariants.some((one) => one.verdict === 'violated' && !one.reportOnly);
  return isViolated && !events.some(({ conflict }) => conflict);
}

function isOvertaken(worker: string | undefined, earlier: readonly RunEvent[]): boolean {
  const holder = earlier.findLast(({ kind }) => kind === 'acquire');
  return holder !== undefined && holder.worker !== worker;
}

function isLateWrite(
  { worker, writes, outcome, rowCount }: StatementReport,
  at: number,
  cell: TimelineSource,
): boolean {
  if (writes !== true || outcome !== 'committed' || rowCount === 0) return false;
  const earlier = (cell.main?.events ?? []).filter(({ position }) => position <= at);
  return marksLateWrites(cell) && isOvertaken(worker, earlier);
}

/** Every request to the built-in resource is a write. */
function isLateRequest(event: RunEvent, cell: TimelineSource): boolean {
  if (event.channel !== 'resource' || event.outcome !== 'ok') return false;
  const events = cell.main?.events ?? [];
  return marksLateWrites(cell) && isOvertaken(event.worker, events.slice(0, events.indexOf(event)));
}

function statementStep(one: StatementReport, isRepeat: boolean, conflict: boolean): TimelineStep {
  const { worker, statement, outcome, result, waited } = one;
  const sql = statementText(one);
  const isLong = isRepeat && sql.length > maxRepeatedChars;
  const shown = isLong ? `${sql.slice(0, excerptChars)} … as above` : sql;
  const reply = [
    result,
    outcome === 'committed' ? [] : outcome.replace('-', ' '),
    waited === true ? 'after waiting for a database lock' : [],
  ];
  const read = `${one.writes === true ? 'returned ' : ''}${shortLabel(result)}`;
  return {
    line: {
      actor: worker,
      text: withReply(`${statement}: ${shown}`, reply.flat().join(', ')),
      conflict,
    },
    drawn: {
      kind: 'request',
      channel: 'database',
      label: requestLabel(sql) + (result.includes(' = ') ? ` (${read})` : ''),
      tone: outcome === 'committed' ? 'ok' : 'refused',
    },
  };
}

/** On one line, with the values that it bound. The marks `required` and `optional` are left out. */
export function statementText({
  text,
  values = {},
}: Pick<StatementReport, 'text' | 'values'>): string {
  const bound = new Map(Object.entries(values));
  return text
    .replaceAll(/^\s*--.*\n/gm, '')
    .replaceAll(/\s*\/\*\s*(?:required|optional)\s*\*\//gi, '')
    .replaceAll(/\s*\n\s*/g, ' ')
    .replaceAll(
      /\$\{([^{}]*)\}/g,
      (whole, name: string) => bound.get(name.trim().toLowerCase()) ?? whole,
    )
    .trim();
}
