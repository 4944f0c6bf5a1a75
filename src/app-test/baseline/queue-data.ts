/** Separates the keys, tables and columns of a queue from the business data, by the requests that change them. */
import { maskName } from '../../chaos/proxy/mask.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import { namesOf, signaturesOf, type Exchange } from '../traffic/trace.ts';
import type { QueueState } from '../testbed/backlog.ts';
import { objectOf, ignoreMatcher } from '../verdict/tables.ts';
import { queueMatcher } from '../unit/task-roles.ts';
import { changesBetween, type QueueChange } from './queue-changes.ts';
import type { QueueStudy } from './queue-take.ts';
import { isLocked } from './warm-up.ts';

export interface QueueData {
  /** Globs for keys and tables. */
  readonly leftOut: readonly string[];
  /** As `TABLE.COLUMN`, of the tables that also have business data. */
  readonly queueColumns: readonly string[];
  /** The requests of the task itself. */
  readonly work: readonly Exchange[];
}

/** @param grants of the task's own lock */
export function queueDataOf(study: QueueStudy, grants: readonly InstanceGrant[]): QueueData {
  const { instance, take } = study;
  const recurring = signaturesOf(take.idle, ({ repetition }) => repetition > 1);
  const polls = signaturesOf(take.polls, () => true);
  const isUnderLock = (one: Exchange): boolean =>
    isLocked(one, grants) || grants.some(({ acquiredBy }) => acquiredBy === one);
  const candidates = instance.valve.trace.exchanges
    .slice(take.idle.length)
    .filter((one) => !take.requests.includes(one) && one.request.setup !== true)
    .filter(
      (one) =>
        !take.isIdle(one) ||
        (isUnderLock(one) && ![...recurring, ...polls].includes(one.signature)),
    );
  const keys = queueKeys(study, candidates, isUnderLock);
  const { tables, columns } = queueTables(study, candidates);
  const leftOut = [...keys, ...tables];
  const usesOnlyQueue = queueMatcher(leftOut);
  // Under its lock, the task may use the queue too, as when it enqueues another task.
  const work = candidates.filter((one) => !usesOnlyQueue(one) || isUnderLock(one));
  return { leftOut, queueColumns: columns, work };
}

function queueKeys(
  { take, taken, done }: QueueStudy,
  candidates: readonly Exchange[],
  isUnderLock: (one: Exchange) => boolean,
): readonly string[] {
  const keysOf = ({ request }: Exchange): readonly string[] =>
    request.sql === undefined ? namesOf(request) : [];
  const keysIn = (changes: readonly QueueChange[]): readonly string[] =>
    changes.flatMap(({ isKey, object }) => (isKey ? object : []));
  const ofTake = take.keysAfter(taken);
  const usesQueue = (one: Exchange): boolean => keysOf(one).some((key) => ofTake.has(key));
  // A MULTI may have business data beside the acknowledgement. A script of the queue has none.
  const isScript = ({ request }: Exchange): boolean =>
    !request.text.startsWith('EXEC ') && request.condition === 'hidden';
  const acknowledgements = candidates.filter(
    (one) => usesQueue(one) && isScript(one) && !isUnderLock(one),
  );
  const afterTask = candidates
    .filter((one) => !isUnderLock(one))
    .flatMap(({ request }) => request.records ?? [])
    .filter((record) => take.isNamedAfterTask(record))
    .map((record) => maskName(record.replace(/^\d+:/, '')));
  const namedAtIdle = take.idle.flatMap(keysOf);
  const changedByWork = keysIn(changesBetween(taken, done));
  const withQueue = candidates.filter(usesQueue).flatMap(keysOf);
  const used = candidates.filter((one) => !usesQueue(one)).flatMap(keysOf);
  const underLock = candidates.filter((one) => !usesQueue(one) && isUnderLock(one)).flatMap(keysOf);
  const unused = [
    ...keysIn(changesBetween(take.states.prepared, take.states.idle)),
    ...keysIn(take.enqueued).filter(
      (key) => withQueue.includes(key) || !changedByWork.includes(key),
    ),
    ...namedAtIdle.filter((key) => withQueue.includes(key) || !changedByWork.includes(key)),
    ...acknowledgements.flatMap(keysOf),
    ...ofTake,
  ].filter((key) => !used.includes(key));
  const keys = [...new Set([...unused, ...afterTask.filter((key) => !underLock.includes(key))])];
  const data = [...used, ...withQueue].filter((key) => !keys.includes(key));
  const prefix = commonPrefix([...ofTake].filter((key) => keys.includes(key) && /\W/.test(key)));
  // The keys of failed and delayed tasks are in no run without a fault.
  const globs =
    prefix === '' || data.some((key) => key.startsWith(prefix))
      ? keys
      : [`${prefix}*`, ...keys.filter((key) => !key.startsWith(prefix))];
  return globs.filter(
    (glob) => !glob.includes('\\') && !data.some((key) => ignoreMatcher([glob])('', key)),
  );
}

/** Such as `bull:mail:`. */
function commonPrefix([first = '', ...others]: readonly string[]): string {
  const prefixes = [...first.matchAll(/[:./]/g)].map(({ index }) => first.slice(0, index + 1));
  const shared = prefixes.filter((prefix) => others.every((key) => key.startsWith(prefix)));
  return others.length === 0 ? '' : (shared.findLast((prefix) => !prefix.includes('*')) ?? '');
}

function queueTables(
  { take, taken, done }: QueueStudy,
  candidates: readonly Exchange[],
): Record<'tables' | 'columns', readonly string[]> {
  const { prepared, idle, queued } = take.states;
  const [atIdle, byCommand, byTake, byWork] = [
    tableChanges(prepared, idle),
    tableChanges(idle, queued),
    new Map([...tableChanges(queued, taken)].filter(([, one]) => take.isBesideSource(one))),
    tableChanges(taken, done),
  ];
  const named = candidates.flatMap(({ request }) => namesOf(request));
  const isOpaque = candidates.some(({ request }) => request.sql && request.access?.opaque);
  const insertedAtIdle = take.idle
    .filter(({ request }) => request.sql?.verbs.includes('insert'))
    .flatMap(({ request }) => namesOf(request));
  const whole = [
    ...[...atIdle.keys()].filter((one) => !named.includes(one) && !(isOpaque && byWork.has(one))),
    ...[...byCommand.keys()].filter((one) => !named.includes(one) && !byWork.has(one)),
  ];
  const columns: string[] = [];
  const sources = take.sources.flatMap(({ isKey, object }) => (isKey ? [] : object));
  for (const object of new Set([...sources, ...byTake.keys()])) {
    const own = queueColumnsOf(byCommand.get(object), byTake.get(object), byWork.get(object));
    if (own === undefined || insertedAtIdle.includes(object)) whole.push(object);
    else if (!whole.includes(object)) columns.push(...own.map((column) => `${object}.${column}`));
  }
  const qualified = [...queued.tables, ...done.tables].flatMap(({ name, record }) =>
    record === undefined ? name : [],
  );
  const withSchema = (names: readonly string[]): readonly string[] =>
    names.flatMap((one) => {
      const [object = '', ...column] = one.split('.');
      return qualified.flatMap((name) =>
        objectOf(name) === object ? [name, ...column].join('.') : [],
      );
    });
  return {
    tables: [...new Set([...whole, ...withSchema(whole)])],
    columns: [...new Set(withSchema(columns))],
  };
}

function tableChanges(before: QueueState, after: QueueState): ReadonlyMap<string, QueueChange> {
  const changes = changesBetween(before, after).filter(({ isKey }) => !isKey);
  return new Map(changes.map((one) => [one.object, one]));
}

/**
 * In a row that the command has inserted, only what the work changes is data, apart from times. In any
 * other row, only what the take changes is not.
 * @returns undefined if the table has no data
 */
function queueColumnsOf(
  byCommand: QueueChange | undefined,
  byTake: QueueChange | undefined,
  byWork: QueueChange | undefined,
): readonly string[] | undefined {
  if ([byTake, byWork].some((one) => one !== undefined && one.columns === undefined))
    return undefined;
  const ofTake = byTake?.columns ?? [];
  if (byCommand === undefined || byCommand.columns !== undefined) return ofTake;
  const [row = {}] = byWork?.added ?? [];
  const data = (byWork?.columns ?? []).filter(
    (column) => !ofTake.includes(column) && !/^\d{4}-\d\d-\d\d/.test(row[column] ?? ''),
  );
  return data.length === 0 ? undefined : Object.keys(row).filter((one) => !data.includes(one));
}
