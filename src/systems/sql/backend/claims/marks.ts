/** Decides from the values of a row whether it is claimed. Pure. */
import { stringToText } from '../../../../base/domain/text.ts';
import { hasLockWord } from '../../../../locks/conventions/lock-names.ts';
import { isProcessName } from '../../../../locks/conventions/owner-shape.ts';
import { isStartTelling, isTimeField, markerFields, runTimesOf, type ClaimRoles } from './roles.ts';
import { isLockSetting } from './settings.ts';
import type { TableField } from './shapes.ts';
import { claimWords, phaseOfState } from './vocabulary.ts';

/** By column name. */
export type Cells = ReadonlyMap<string, string | null>;

/** In lower case: what applications store instead of NULL. */
export const unsetValues: readonly string[] = [
  '',
  '0',
  'false',
  'f',
  'off',
  'n',
  'no',
  '0000-00-00 00:00:00',
  '1970-01-01 00:00:00',
  '0001-01-01 00:00:00',
];

export function cellOf(cells: Cells, field: TableField | undefined): string | null {
  return (field && cells.get(field.name)) ?? null;
}

export function isCellSet(cells: Cells, field: TableField | undefined): boolean {
  return !unsetValues.includes((cellOf(cells, field) ?? '').toLowerCase());
}

/** An end before the start belongs to the previous run. */
export function hasEnded(roles: ClaimRoles, cells: Cells): boolean {
  if (!isCellSet(cells, roles.times.ended)) return false;
  const run = runTimesOf(roles);
  if (run === undefined) return true;
  const [start, end] = [cellOf(cells, run.started) ?? '', cellOf(cells, run.ended) ?? ''];
  return run.ended.kind === 'number' ? Number(end) >= Number(start) : end >= start;
}

export function isFinishedRow(roles: ClaimRoles, cells: Cells): boolean {
  const [state] = roles.states;
  const isCurrent = state?.words.startsWith('last_') === false;
  return hasEnded(roles, cells) || (isCurrent && phaseOfState(cellOf(cells, state)) === 'finished');
}

/** The states and flags which say that the row is in progress. */
export function progressMarks(roles: ClaimRoles, cells: Cells): readonly TableField[] {
  const states = roles.states.filter((field) => {
    if (roles.isBusiness && !claimWords.work.test(field.words)) return false;
    const phase = phaseOfState(cellOf(cells, field));
    return (
      phase === 'working' ||
      phase === 'ongoing' ||
      (phase === 'active' && roles.hasProcess && isCellSet(cells, roles.owner))
    );
  });
  return [...states, ...roles.flags.filter((field) => isCellSet(cells, field))];
}

/** The columns that mark the row as claimed. None if it is not. */
export function claimMarks(roles: ClaimRoles, cells: Cells): readonly TableField[] {
  const { setting, rowIsLock, shape } = roles;
  if (rowIsLock) return shape.fields.slice(0, 1);
  if (
    setting !== undefined &&
    isLockSetting(setting, cellOf(cells, setting.name) ?? '', cellOf(cells, setting.value) ?? '')
  )
    return [setting.value];
  const progress = progressMarks(roles, cells);
  if (progress.length === 0 && isFinishedRow(roles, cells)) return [];
  const marks = [...progress, ...lockMarks(roles, cells)];
  return marks.length > 0 ? marks : startMarks(roles, cells);
}

/** A flag decides if there is one, and else the owner: the time of the last claim often stays. */
function lockMarks(
  { locks, flags, owner, isBusiness }: ClaimRoles,
  cells: Cells,
): readonly TableField[] {
  const [deciding] = [
    ...locks.filter(({ words, kind }) => kind === 'boolean' || /^(?:is_?)?locked$/.test(words)),
    ...flags,
    ...locks.filter(
      (one) => one === owner && !locks.some((other) => isTimeField(other) && other.nullable),
    ),
  ];
  if ((deciding && !isCellSet(cells, deciding)) || (isBusiness && owner === undefined)) return [];
  return locks.filter((field) => isCellSet(cells, field));
}

/** Without a state that has a known meaning, such as a number: work that has begun and not ended. */
function startMarks(roles: ClaimRoles, cells: Cells): readonly TableField[] {
  const { states, flags, locks, owner, times, isWork, shape } = roles;
  if (!isWork || flags.length + locks.length > 0) return [];
  if (phaseOfState(cellOf(cells, states[0])) !== 'unknown') return unstartedMarks(roles, cells);
  const isOwned =
    owner !== undefined &&
    ((times.heartbeat ?? times.started) !== undefined ||
      owner.words.includes('worker') ||
      hasLockWord(shape.name));
  return [isOwned ? owner : undefined, isStartTelling(roles) ? times.started : undefined].flatMap(
    (one) => (one && isCellSet(cells, one) ? one : []),
  );
}

/** A worker has taken the row, and has not started it. */
function unstartedMarks(
  { owner, times: { started } }: ClaimRoles,
  cells: Cells,
): readonly TableField[] {
  const isTaken = owner?.words.includes('worker') === true && isCellSet(cells, owner);
  return isTaken && started !== undefined && !isCellSet(cells, started) ? [owner] : [];
}

/** Whether the marks point to a program, and not to a person who edits or owns the row. */
export function isProgramClaim(roles: ClaimRoles, cells: Cells): boolean {
  if (roles.isWork) return true;
  if (isHandledByPerson(roles, cells)) return false;
  if (isProcessName(stringToText(cellOf(cells, roles.owner) ?? ''))) return true;
  return claimMarks(roles, cells).some(
    (field) =>
      field === roles.setting?.value ||
      roles.flags.includes(field) ||
      (roles.locks.includes(field) && phaseOfState(field.words) === 'working') ||
      claimWords.work.test(field.words.replace('lock', '')) ||
      phaseOfState(cellOf(cells, field)) === 'working',
  );
}

/** `picked_by` names a person, such as `emp-17`, unless the value can only be a process. */
export function isHandledByPerson(roles: ClaimRoles, cells: Cells): boolean {
  const isHandling = (field: TableField): boolean =>
    claimWords.handling.test(
      roles.states.includes(field) ? (cellOf(cells, field) ?? '').toLowerCase() : field.words,
    );
  return (
    !roles.isWork &&
    claimMarks(roles, cells).every(isHandling) &&
    !/worker|^(?:node|host|pod|server|instance|ip-)|:\d{3,}$|^\d+@|-[\da-z]{8,10}-[\da-z]{5}$/.test(
      cellOf(cells, roles.owner) ?? '',
    )
  );
}

/** A state alone says nothing of when the work began, or of who does it. */
export function hasTimeOrWorker(roles: ClaimRoles, cells: Cells): boolean {
  const { owner, states, times } = roles;
  return (
    claimMarks(roles, cells).some((field) => !states.includes(field)) ||
    [owner, ...Object.values(times)].some((field) => isCellSet(cells, field))
  );
}

/** A table that lists the possible states has each of them once, and no column about a run. */
export function isLookupTable(roles: ClaimRoles, rows: readonly Cells[]): boolean {
  const {
    shape,
    states: [state],
    times,
  } = roles;
  if (state === undefined || markerFields(roles).length > 0 || times.heartbeat || rows.length < 2)
    return false;
  if (new Set(rows.map((cells) => cellOf(cells, state))).size < rows.length) return false;
  return (
    shape.words === state.words ||
    /(?:statuses|stages|phases|types|choices|lookups?)$/.test(shape.words) ||
    shape.indexes.some(
      ({ isUnique, predicate, fields }) =>
        isUnique && predicate === null && fields.every((one) => one === state),
    ) ||
    (!roles.isWork && shape.fields.some(({ words }) => claimWords.presentation.test(words)))
  );
}
