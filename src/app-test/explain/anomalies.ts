/** Names the anomaly that a cycle of conflicts forms. */
import { isDeepStrictEqual } from 'node:util';
import type { Anomaly, AnomalyCode } from '../../chaos/model/violation.ts';
import type { RecordedRequest, TrialRecord } from '../record/trial.ts';
import type { Access } from './accesses.ts';
import { storesValue } from './caches.ts';
import {
  isRefusedDuplicate,
  type ConflictGraph,
  type Cycle,
  type TrialConflicts,
} from './cycles.ts';
import { anomalyOf, nameOf, type Diagnosis, unlocked } from './diagnosis.ts';

/** How many of the likeliest cycles are searched for a stale cache. */
const maxCacheCycles = 200;

/** Names the anomaly of a cycle, with the cause that a program without a lock would have. */
export function diagnoseCycle(cycle: Cycle, trial: TrialConflicts): Diagnosis {
  const { out, back } = cycle;
  const [read, theirs, own] = [out.first, out.second, back.second];
  const code = codeOf(cycle, trial);
  const refusal = own.writes ? refusalOf(own.request, trial.record) : undefined;
  // If both instances run the same code, the second instance's read only repeats the first, and is not marked.
  const isRepeat =
    back.kind === 'missed' && back.first.request.signature === read.request.signature;
  const others = isRepeat ? [] : [back.first.request.atMs, back.first.request.committedMs];
  const accesses = code === 'stale-cache' ? [own] : [read, own];
  const source = code === 'lost-update' ? otherSource(cycle, trial) : undefined;
  const anomaly: Anomaly | undefined = code && {
    ...anomalyOf(code, accesses, [own]),
    read: read.request.signature,
    form: formOf(read, own, trial.graph),
    ...(refusal && { refused: true }),
  };
  const stepsMs = [read, theirs, own, source].map((one) => one?.request.atMs);
  const text = textOf(code, cycle) + notesOf(source, refusal);
  return unlocked(text, anomaly, ...stepsMs, theirs.request.committedMs, refusal?.atMs, ...others);
}

/** A cache in another server, or in the memory of a process, keeps what a database had before a write. */
export function diagnoseCache(trial: TrialConflicts): Diagnosis | undefined {
  const { graph, cycles, focus } = trial;
  const cycle = cycles.slice(0, maxCacheCycles).find((one) => fillsCache(one, trial));
  if (cycle !== undefined) return diagnoseCycle(cycle, trial);
  const stale = graph.conflicts.find(({ kind, bySnapshot }) => kind === 'missed' && !bySnapshot);
  if (!focus.isOnlyAfter || stale === undefined) return undefined;
  const [read, write] = [stale.first.request, stale.second.request];
  const text = `${read.instance} read ${nameOf(stale.first)} before ${write.instance} changed it. The stored data is right, but a later request got another answer, so a process has kept the old value.`;
  const anomaly = anomalyOf('stale-cache', [stale.first]);
  return unlocked(text, anomaly, read.atMs, write.atMs, write.committedMs);
}

export function diagnoseRace(trial: TrialConflicts): Diagnosis | undefined {
  const cycle = trial.cycles.find(isRefusedDuplicate) ?? trial.cycles[0];
  return diagnoseRefusal(trial) ?? (cycle && diagnoseCycle(cycle, trial));
}

/** An operation that ends in an error has usually had its last write refused, as by a foreign key. */
function diagnoseRefusal(trial: TrialConflicts): Diagnosis | undefined {
  const { record, graph, cycles } = trial;
  if (record.violations.some(({ kind }) => kind !== 'no-errors')) return undefined;
  const own = (['A', 'B'] as const)
    .flatMap((name) => graph.lastWriteOf(name) ?? [])
    .find(({ request }) => refusalOf(request, record) === request);
  if (own === undefined) return diagnoseRepeatedCheck(trial);
  const cycle = cycles.find(({ back }) => back.second.request === own.request);
  if (cycle !== undefined) return diagnoseCycle(cycle, trial);
  // The check and the write use different tables, so they form no cycle.
  const [check] = graph.conflicts
    .filter(
      ({ kind, first, second }) =>
        kind === 'missed' &&
        first.request.instance === own.request.instance &&
        first.request.atMs < own.request.atMs &&
        second.use !== 'update',
    )
    .sort(
      (a, b) =>
        Number(a.bySnapshot) - Number(b.bySnapshot) || b.first.request.atMs - a.first.request.atMs,
    );
  if (check === undefined) return undefined;
  const back = { ...check, kind: 'overwritten', first: check.second, second: own } as const;
  return diagnoseCycle({ out: check, back, rank: 0 }, trial);
}

/** An instance sent the same read twice, and a write of the other instance changed the answer in between. */
function diagnoseRepeatedCheck({ graph }: TrialConflicts): Diagnosis | undefined {
  // The earliest write is the one that changed the answer.
  const conflicts = graph.conflicts.toSorted(
    (a, b) => a.second.request.atMs - b.second.request.atMs,
  );
  for (const { kind, first: check, second } of conflicts) {
    const write = second.request;
    const { instance, signature, reply } = check.request;
    const again = graph
      .after(check)
      .find(
        ({ request, equal }) =>
          request.signature === signature &&
          request.atMs > (write.committedMs ?? Infinity) &&
          request.reply?.text !== reply?.text &&
          isDeepStrictEqual(equal, check.equal),
      );
    const isLast =
      again !== undefined &&
      graph.writesAfter(again).every(({ request }) => request.committedMs === undefined);
    if (kind !== 'missed' || !isLast || !graph.writesShared(check)) continue;
    const text = `${instance} checked ${nameOf(check)} before ${write.instance} changed it. It then repeated the check, got another answer, and stopped.`;
    const anomaly = anomalyOf('check-then-act', [check], [again]);
    const form = formOf(check, again, graph);
    const stepsMs = [check.request.atMs, write.atMs, write.committedMs, again.request.atMs];
    return unlocked(text, { ...anomaly, read: signature, form }, ...stepsMs);
  }
  return undefined;
}

function fillsCache({ out, back }: Cycle, { focus, graph }: TrialConflicts): boolean {
  const [source, copy] = [out.first, back.second];
  const isCopy = source.request.sql !== undefined && storesValue(copy);
  if (!isCopy || back.kind !== 'overwritten' || focus.has(out.second)) return false;
  const updatesSource = graph.writesAfter(source).some((one) => graph.meet(one, out.second));
  return !updatesSource && (focus.has(copy) || focus.isOnlyAfter);
}

function codeOf(cycle: Cycle, trial: TrialConflicts): AnomalyCode | undefined {
  const { out, back } = cycle;
  const [read, theirs, own] = [out.first, out.second, back.second];
  if (fillsCache(cycle, trial)) return 'stale-cache';
  if (out.kind !== 'missed') return undefined;
  if (back.kind === 'seen') return 'inconsistent-read';
  const replaces = replacesRead(read, own, trial);
  if ([own, theirs].every(({ use }) => use === 'insert') && own.object === read.object)
    return own.onConflict === 'update' && replaces && trial.focus.has(own)
      ? 'lost-update'
      : 'check-then-insert';
  if (back.kind === 'missed') return 'write-skew';
  return replaces && isLost(own, trial) ? 'lost-update' : 'check-then-act';
}

function replacesRead(read: Access, own: Access, { graph }: TrialConflicts): boolean {
  return graph.meet(read, own) && own.relative !== true && own.use !== 'delete';
}

/** The kind of store that was read, which selects the fix. */
function formOf(read: Access, own: Access, graph: ConflictGraph): Anomaly['form'] {
  if (!own.writes && own.request.channel !== read.request.channel) return 'other';
  if (read.request.sql === undefined) return read.object === '' ? 'other' : 'key';
  if (!own.writes) return graph.writesShared(read) ? 'reread' : undefined;
  return own.onConflict !== undefined && own.object === read.object ? 'upsert' : undefined;
}

/**
 * Whether a write can be a lost update: the operation also sends it when it runs second, and the violation may
 * concern its data.
 */
function isLost(own: Access, { reference, focus }: TrialConflicts): boolean {
  const { instance, signature } = own.request;
  const second = reference?.usual(instance).filter(({ position }) => position === 1) ?? [];
  const isSkipped =
    second.length > 0 &&
    second.every(({ writes }) => writes.every((one) => one.signature !== signature));
  return !isSkipped && (focus.has(own) || focus.isOpen);
}

/** The request with which a database refused a write: the write itself, or its COMMIT. */
function refusalOf(write: RecordedRequest, { requests }: TrialRecord): RecordedRequest | undefined {
  if (write.sql === undefined || write.committedMs !== undefined) return undefined;
  const own = requests.filter(
    (one) =>
      one.instance === write.instance &&
      one.connection === write.connection &&
      one.atMs >= write.atMs,
  );
  const end = own.find(
    ({ sql, inTransaction }) => sql?.control === 'end' || inTransaction !== true,
  );
  return [write, end].find(
    (one) =>
      one?.reply?.status === 'rejected' &&
      one.reply.injected !== true &&
      (one === write || one.sql?.commits === true),
  );
}

/** The lost value may be computed from another table, such as a sum of its rows. */
function otherSource({ out, back }: Cycle, { graph }: TrialConflicts): Access | undefined {
  const read = graph.staleReadBefore(back.second);
  return read?.request.sql === undefined || read.object === out.first.object || read.use === 'join'
    ? undefined
    : read;
}

function notesOf(source: Access | undefined, { reply }: Partial<RecordedRequest> = {}): string {
  const stale = source ? ` Its last read, of ${nameOf(source)}, was also out of date.` : '';
  return stale + (reply ? ` The database refused that write (${reply.text}).` : '');
}

function textOf(code: AnomalyCode | undefined, { out, back }: Cycle): string {
  const [x, y] = [out.first.request.instance, out.second.request.instance];
  const [source, target] = [nameOf(out.first), nameOf(back.second)];
  const stale = out.bySnapshot
    ? `${x} read ${source} in a transaction that had begun before ${y} changed it`
    : `${x} read ${source} before ${y} changed it`;
  const texts: Partial<Record<AnomalyCode, string>> = {
    'lost-update': `${stale}, and then wrote a value that lacks the change.`,
    'check-then-act': `${stale}, and then wrote ${target === source ? 'it' : target} as if the check were still true.`,
    'check-then-insert': `${x} searched ${source} before ${y}'s new row was visible, and then inserted its own.`,
    'write-skew': `${stale}, and ${y} read ${target} before ${x} changed that. They wrote different rows, so neither waited.`,
    'inconsistent-read': `${stale}, but read ${target} after ${y} had changed that. It saw a part of ${y}'s work.`,
    'stale-cache': `${x} used ${source} before ${y} changed it, but wrote ${target} after ${y} did. The cache keeps the old value.`,
  };
  return (
    (code && texts[code]) ??
    `${y} wrote ${source} after ${x}, but ${x} wrote ${target} after ${y}. Their writes are mixed.`
  );
}
