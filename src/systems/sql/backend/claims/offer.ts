/** Offers the values that release a claimed row. Each comes from the table's own rows or definition. Pure. */
import { groupBy } from '../../../../base/domain/group-by.ts';
import { missingValue } from '../../../../locks/model/row.ts';
import {
  cellOf,
  claimMarks,
  hasEnded,
  isCellSet,
  isFinishedRow,
  progressMarks,
  type Cells,
} from './marks.ts';
import type { RowView } from './row-view.ts';
import { snakeWords, type TableField } from './shapes.ts';
import { claimWords, phaseOfState } from './vocabulary.ts';
import { isStartTelling, isTimeField, runTimesOf, type ClaimRoles } from './roles.ts';

/** The columns to change, each with a value for `--set`. */
export function offeredValues(view: RowView): ReadonlyMap<TableField, string> {
  const offered = stoppedValues(view) ?? waitingValues(view);
  const after = new Map([
    ...view.cells,
    ...[...offered].map(([{ name }, value]) => [name, value] as const),
  ]);
  const ended = missingEnd(view, after);
  return withRaisedVersion(view, ended ? offered.set(ended, 'now') : offered);
}

/** The values that end the work instead of repeating it. None if the row has no state and no end. */
export function failedValues(view: RowView): ReadonlyMap<TableField, string> {
  const { roles, peers } = view;
  const offered = new Map<TableField, string>();
  const state = busyStates(view).find((one) => roles.states.includes(one));
  const failed = state && failedState(state, peers);
  if (state !== undefined) offered.set(state, failed ?? missingValue);
  const ended = endOfFailure(
    view,
    peers.filter((one) => cellOf(one, state) === failed),
  );
  if (ended !== undefined) offered.set(ended, 'now');
  if (offered.size === 0) return offered;
  const cleared = [...waitingValues(view)].filter(([field]) =>
    [...roles.flags, ...lockFields(roles)].includes(field),
  );
  return withRaisedVersion(view, new Map([...offered, ...cleared]));
}

/** The end time that a row would lack in its new state, although comparable rows all have it. */
export function missingEnd(view: RowView, after: Cells): TableField | undefined {
  const [state] = view.roles.states;
  const isFinished = (row: Cells): boolean => phaseOfState(cellOf(row, state)) === 'finished';
  if (view.isDescribed === true || !isFinished(after)) return undefined;
  const alike = view.peers.filter((one) => cellOf(one, state) === cellOf(after, state));
  const ended = endOfFailure({ ...view, cells: after }, alike);
  const examples = alike.length > 0 ? alike : view.peers.filter(isFinished);
  const isUsual = examples.length > 0 && examples.every((one) => isCellSet(one, ended));
  return isUsual && !isCellSet(after, ended) ? ended : undefined;
}

/** Without failed rows to compare with, an end such as `sent_at` could say that the work succeeded. */
function endOfFailure({ roles, cells }: RowView, failed: readonly Cells[]): TableField | undefined {
  const { ended } = roles.times;
  if (ended === undefined || !isTimeField(ended) || hasEnded(roles, cells)) return undefined;
  const isUsual =
    failed.length > 0
      ? failed.some((one) => isCellSet(one, ended))
      : /end|finish|stop|fail/.test(ended.words);
  return isUsual ? ended : undefined;
}

function failedState(state: TableField, peers: readonly Cells[]): string | undefined {
  const values = [...new Set(peers.map((one) => cellOf(one, state) ?? '')), ...state.choices];
  return claimWords.failures.flatMap((words) =>
    values.filter((one) => words.test(snakeWords(one))),
  )[0];
}

function withRaisedVersion(
  view: RowView,
  offered: Map<TableField, string>,
): ReadonlyMap<TableField, string> {
  // With optimistic locking, this rejects the late write of a paused worker.
  const version = view.roles.shape.fields.find(({ words }) => words === 'lock_version');
  const current = cellOf(view.cells, version) ?? '';
  if (version !== undefined && offered.size > 0 && /^\d+$/.test(current))
    offered.set(version, String(BigInt(current) + 1n));
  return offered;
}

/** Work that was being stopped must not run again: `cancelling` becomes `cancelled`. */
function stoppedValues({
  roles: {
    states: [state],
  },
  cells,
  peers,
}: RowView): Map<TableField, string> | undefined {
  const [stem] =
    /^(?:cancel|abort|stop|paus|kill|terminat|delet)(?=.?ing$)/i.exec(cellOf(cells, state) ?? '') ??
    [];
  if (state === undefined || stem === undefined) return undefined;
  const values = [...peers.map((one) => cellOf(one, state) ?? ''), ...state.choices];
  return new Map([
    [state, values.find((one) => one.startsWith(stem) && /ed$/i.test(one)) ?? missingValue],
  ]);
}

/** Workers often poll by the expiry of the lock. An expiry of the data stays. */
function lockFields({ locks, times: { expiry } }: ClaimRoles): readonly TableField[] {
  return expiry && claimWords.expiry.test(expiry.words) ? [...locks, expiry] : locks;
}

function waitingValues(view: RowView): Map<TableField, string> {
  const { roles, cells } = view;
  const { owner, times, states } = roles;
  const locks = lockFields(roles);
  const marks = claimMarks(roles, cells);
  const [state = states[0]] = marks.filter((one) => states.includes(one));
  const waiting = waitingRows(view, state);
  const offered = new Map<TableField, string>();
  for (const field of [...marks, ...busyStates(view)])
    offered.set(
      field,
      states.includes(field)
        ? waitingState(field, waiting)
        : (emptyValue(field, waiting, cells) ?? missingValue),
    );
  for (const field of [...locks, owner, times.started, times.heartbeat].flatMap(
    (one) => one ?? [],
  )) {
    const isCertain = waiting.length > 0 || locks.includes(field) || namesWorker(roles, field);
    const value = emptyValue(field, waiting, cells);
    if (isCertain && isCellSet(cells, field) && value !== undefined) offered.set(field, value);
  }
  return withEndedRun(view, offered);
}

/** `owner_id` can also be the user to whom the job belongs, and a numeric `server_id` its subject. */
function namesWorker({ owner, times }: ClaimRoles, field: TableField): boolean {
  if (claimWords.process.test(field.words)) return true;
  const sendsHeartbeat = field === owner && times.heartbeat !== undefined;
  return sendsHeartbeat && field.kind !== 'number' && !field.words.includes('owner');
}

/** Recurring work keeps its start, and gets an end. A copy of the start has the right unit and zone. */
function withEndedRun(
  { roles, cells }: RowView,
  offered: Map<TableField, string>,
): Map<TableField, string> {
  const run = runTimesOf(roles);
  if (run === undefined || !isCellSet(cells, run.started) || hasEnded(roles, cells)) return offered;
  offered.delete(run.started);
  return offered.set(
    run.ended,
    run.ended.kind === 'instant' ? 'now' : (cellOf(cells, run.started) ?? missingValue),
  );
}

/** Also a main state of unknown meaning, if no unclaimed row has its value. */
export function busyStates({ roles, cells, peers, isDescribed }: RowView): readonly TableField[] {
  const marks = progressMarks(roles, cells);
  const [state] = roles.states;
  const value = cellOf(cells, state);
  if (
    marks.length > 0 ||
    state === undefined ||
    value === null ||
    phaseOfState(value) !== 'unknown'
  )
    return marks;
  const free = peers.filter((one) => claimMarks(roles, one).length === 0);
  if (free.length === 0 && isDescribed) return [];
  return free.every((one) => cellOf(one, state) !== value) ? [state] : [];
}

function waitingRows({ roles, peers }: RowView, state: TableField | undefined): readonly Cells[] {
  const { times } = roles;
  const free = peers.filter((one) => claimMarks(roles, one).length === 0);
  const named = free.filter((one) => phaseOfState(cellOf(one, state)) === 'waiting');
  if (state !== undefined && (named.length > 0 || !isStartTelling(roles))) return named;
  // A code has no known meaning, but the times show which rows wait.
  const coded = free.filter((one) => phaseOfState(cellOf(one, state)) === 'unknown');
  // Recurring work that has never run may be disabled.
  if (runTimesOf(roles) !== undefined) return coded.filter((one) => hasEnded(roles, one));
  return coded.filter(
    (one) =>
      !isFinishedRow(roles, one) &&
      !(isStartTelling(roles) && isCellSet(one, times.started)) &&
      (state === undefined || times.lastRun === undefined || isCellSet(one, times.lastRun)),
  );
}

function waitingState(field: TableField, waiting: readonly Cells[]): string {
  // `ready` can also mean finished, so it is the last choice.
  const [[common] = [], other] = [...groupBy(waiting, (one) => cellOf(one, field) ?? 'NULL')].sort(
    ([a, some], [b, others]) =>
      Number(/ready/i.test(a)) - Number(/ready/i.test(b)) || others.length - some.length,
  );
  // Of several codes, any can mean "disabled" or "cancelled".
  if (other !== undefined && phaseOfState(common ?? null) === 'unknown') return missingValue;
  return common ?? field.choices.find((one) => phaseOfState(one) === 'waiting') ?? missingValue;
}

/** The opposite of each value that turns a switch on. */
export const switchedOff: ReadonlyMap<string | null, string> = new Map(
  Object.entries({
    1: '0',
    true: 'false',
    True: 'False',
    TRUE: 'FALSE',
    t: 'f',
    T: 'F',
    yes: 'no',
    Yes: 'No',
    YES: 'NO',
    y: 'n',
    Y: 'N',
  }),
);

/** Undefined if the column cannot be empty, or is set in every waiting row. */
function emptyValue(
  field: TableField,
  waiting: readonly Cells[],
  cells: Cells,
): string | undefined {
  const example = waiting.find((one) => !isCellSet(one, field));
  if (waiting.length > 0) return example && (cellOf(example, field) ?? 'NULL');
  const isSwitch = field.kind === 'boolean' || /(?:ed|ing|progress|busy|lock)$/.test(field.words);
  return (isSwitch ? switchedOff.get(cellOf(cells, field)) : undefined) ?? emptyOfType(field);
}

function emptyOfType({ nullable, kind }: TableField): string | undefined {
  if (nullable) return 'NULL';
  if (kind === 'number') return '0';
  return kind === 'text' ? '' : undefined;
}
