/** Finds a write that followed the loss of a lease from the times alone, where no conflict of requests shows it. */
import { otherInstance } from '../../chaos/model/app-report.ts';
import { isCommittedData, type RecordedRequest, type TrialRecord } from '../record/trial.ts';
import { wasLost } from '../verdict/renewals.ts';
import type { Race, Write } from './races.ts';
import { heldAt, sectionsOf, type Section } from './sections.ts';

/** @returns the likeliest race of each lost hold after which both instances wrote */
export function staleWritesIn(record: TrialRecord): readonly Race[] {
  return record.grants
    .filter((grant) => wasLost(grant, record))
    .flatMap((lost) => raceAfter(lost, record) ?? []);
}

function raceAfter(lost: Section, record: TrialRecord): Race | undefined {
  const { instance, name, toMs = Infinity } = lost;
  const late = record.requests.filter(
    (one): one is Write => isCommittedData(one) && !one.rerun && (one.committedMs ?? 0) > toMs,
  );
  const holds = sectionsOf(record, instance).filter((one) => one.name === name && one !== lost);
  const stale = late.filter(
    (one) => one.instance === instance && heldAt(holds, one.sentMs).length === 0,
  );
  const others = late.filter((one) => one.instance === otherInstance(instance));
  const own = closest(stale, others);
  const theirs = own && closest(others, [own]);
  if (own === undefined || theirs === undefined) return undefined;
  const read = staleReadOf(own, theirs, record);
  return { read, readMs: read?.atMs, bySnapshot: false, theirs, own, rank: 0 };
}

/** The read on which a write most likely rests, among those that came before the other instance's write. */
export function staleReadOf(
  own: Write,
  theirs: Write,
  { requests }: TrialRecord,
): RecordedRequest | undefined {
  const reads = requests.filter(
    ({ instance, role, writes, effect, lockEffect, atMs }) =>
      instance === own.instance &&
      role === 'data' &&
      lockEffect === undefined &&
      // A script or a transaction may only read.
      (!writes || effect !== 'wrote') &&
      atMs < Math.min(own.sentMs, theirs.committedMs),
  );
  const read = closest(reads.toReversed(), [own]);
  return read && likeness(read, own) > 0 ? read : undefined;
}

/** The first of the requests whose data is most like that of any of `others`. */
function closest<Request extends RecordedRequest>(
  requests: readonly Request[],
  others: readonly RecordedRequest[],
): Request | undefined {
  const compared = others.slice(0, maxCompared);
  const scores = requests.map((one) => Math.max(...compared.map((other) => likeness(one, other))));
  return requests[scores.indexOf(Math.max(...scores))];
}

/** The later requests of a batch repeat the first ones. */
const maxCompared = 50;

/** 0: another server, 1: the same server, 2: the same table or kind of key, 3: the same rows or key. */
function likeness(a: RecordedRequest, b: RecordedRequest): number {
  if (a.channel !== b.channel) return 0;
  if (!a.objects.some((object) => b.objects.includes(object))) return 1;
  const keysOf = ({ rows = [] }: RecordedRequest): readonly string[] =>
    rows.flatMap(({ equal }) => Object.values(equal).flat());
  return keysOf(a).some((key) => keysOf(b).includes(key)) ? 3 : 2;
}
