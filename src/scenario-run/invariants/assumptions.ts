/**
 * Checks the assumptions that the checkers make about a history. A verdict that depends on a broken
 * assumption is inconclusive.
 */
import type { CheckResult } from '../../chaos/model/verdict.ts';
import { coveredNs, type TimedEvent } from '../../locks/history/model/timed-events.ts';
import type {
  HistoryGrant,
  HistoryIndex,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';
import { lastSeq } from '../../locks/history/model/witness.ts';

export const assumptionsName = 'assumptions';

export interface Assumptions {
  readonly result: CheckResult;
  /** Why no verdict at all can be trusted. */
  readonly broken: string | undefined;
  /** Locks whose verdicts cannot be trusted, with the reason. */
  readonly brokenLocks: ReadonlyMap<string, string>;
  /** Locks with events on unrelated clocks, with the reason. Only their violations can be trusted. */
  readonly unorderedLocks: ReadonlyMap<string, string>;
}

interface Break {
  readonly seq: number;
  readonly reason: string;
}

/** The longest history with exactly representable times: 2^53 ns, or 104 days. */
const longestNs = 2 ** 53;

/** Checks the assumptions one lock at a time. */
export class AssumptionsCheck {
  readonly #facts: HistoryIndex;
  readonly #brokenLocks = new Map<string, string>();
  readonly #unorderedLocks = new Map<string, string>();
  #notRetired: Break | undefined;

  constructor(facts: HistoryIndex) {
    this.#facts = facts;
  }

  add(lock: IndexedLock): void {
    // Scenario workers follow the worker protocol. Other programs may overlap and retry requests.
    const isScenario = this.#facts.header.scenario !== undefined;
    const overlap = isScenario ? brokenConcurrency : ambiguousGrant;
    const reason = overlap(lock.operations) ?? sharedPermitOwner(lock);
    if (reason !== undefined) this.#brokenLocks.set(lock.name, reason);
    const clocks = brokenClocks(lock.clocks);
    if (clocks !== undefined) this.#unorderedLocks.set(lock.name, clocks);
    if (isScenario) this.#keepEarlier(notRetired(lock.operations));
  }

  #keepEarlier(found: Break | undefined): void {
    if (found === undefined) return;
    if (this.#notRetired === undefined || found.seq < this.#notRetired.seq)
      this.#notRetired = found;
  }

  /** The result is `held` or `inconclusive`. */
  conclude(): Assumptions {
    const { events, pairingProblem: pairing } = this.#facts;
    const broken = brokenSequence(events) ?? tooLong(events);
    const first = [...this.#brokenLocks.values(), ...this.#unorderedLocks.values()][0];
    const note = broken ?? pairing ?? first ?? this.#notRetired?.reason;
    return {
      result: {
        invariant: assumptionsName,
        verdict: note === undefined ? 'held' : 'inconclusive',
        witness: [],
        exercised: events.length,
        note: note ?? 'the history is well-formed: every result matches exactly one request',
      },
      broken: broken ?? pairing,
      brokenLocks: this.#brokenLocks,
      unorderedLocks: this.#unorderedLocks,
    };
  }
}

/** A gap in the sequence means that events are missing (a truncated or edited history). */
function brokenSequence(events: readonly TimedEvent[]): string | undefined {
  const at = events.findIndex(({ seq }, position) => seq !== position);
  const misplaced = events[at];
  return misplaced && `events are missing or out of order: event ${at} has seq ${misplaced.seq}`;
}

function tooLong(events: readonly TimedEvent[]): string | undefined {
  return coveredNs(events) >= longestNs
    ? 'the history spans more than 104 days: split it'
    : undefined;
}

/** A worker may run one operation and one renewal at a time. */
function brokenConcurrency(operations: readonly Operation[]): string | undefined {
  const last = new Map<string, Operation>();
  const lastRenewal = new Map<string, Operation>();
  for (const operation of operations) {
    const { invoke } = operation;
    const { worker } = invoke;
    const lane = invoke.action === 'renew' ? lastRenewal : last;
    const before = lane.get(worker);
    // A completion frees the worker, even if its outcome is unknown.
    if (before !== undefined && invoke.seq < (before.complete?.seq ?? Infinity)) {
      return `event ${invoke.seq}: worker ${invoke.worker} began an operation before "${before.invoke.op}" had completed`;
    }
    lane.set(worker, operation);
  }
  return undefined;
}

/** An operation that begins during its worker's successful acquire may belong to either grant. */
function ambiguousGrant(operations: readonly Operation[]): string | undefined {
  const acquiring = new Map<string, readonly Operation[]>();
  for (const operation of operations) {
    const { invoke, outcome } = operation;
    const acquires = invoke.action === 'acquire';
    if (invoke.action === 'renew' || (acquires && outcome !== 'ok')) continue;
    const { worker } = invoke;
    const open = (acquiring.get(worker) ?? []).filter((one) => invoke.seq < lastSeq(one));
    const rival = open.find((one) => !haveDifferentOwners(one, operation));
    if (rival !== undefined) {
      return `event ${invoke.seq}: worker ${invoke.worker} began an operation before its acquire "${rival.invoke.op}" had completed; give each concurrent task its own worker or owner`;
    }
    if (acquires) acquiring.set(worker, [...open, operation]);
  }
  return undefined;
}

function haveDifferentOwners(a: Operation, b: Operation): boolean {
  const [left, right] = [a.invoke.owner, b.invoke.owner];
  return left !== undefined && right !== undefined && left !== right;
}

function brokenClocks(clocks: ReadonlySet<string>): string | undefined {
  if (clocks.size < 2) return undefined;
  return `the events use several clocks (${[...clocks].sort().join(', ')}), whose times cannot be compared`;
}

/** A release can be matched to its permit only if each permit has a distinct owner. */
function sharedPermitOwner({ grants }: IndexedLock): string | undefined {
  const last = new Map<string, HistoryGrant>();
  for (const grant of grants) {
    if (grant.sharing === undefined || grant.sharing.limit === Infinity) continue;
    const owner = grant.owner ?? grant.worker;
    const before = last.get(owner);
    if (before !== undefined && before.endNs > grant.grantedNs) {
      return `event ${grant.proof.invoke.seq}: ${owner} acquired a second permit; use a separate owner token for each permit`;
    }
    last.set(owner, grant);
  }
  return undefined;
}

/**
 * After an unknown outcome, a worker must use a new ID unless a confirm resolves it. No verdict
 * depends on this, since an unknown operation stays open forever, but it is a protocol error.
 */
function notRetired(operations: readonly Operation[]): Break | undefined {
  const uncertain = new Map<string, Operation>();
  for (const operation of operations) {
    const { invoke, outcome } = operation;
    if (uncertain.size === 0 && outcome !== 'unknown') continue;
    const { action, worker } = invoke;
    const before = uncertain.get(worker);
    const settles = action === 'confirm' || action === 'release';
    if (before !== undefined && !settles && action !== 'renew') {
      const reason = `event ${invoke.seq}: worker ${worker} continued after an unknown outcome (event ${before.invoke.seq})`;
      return { seq: invoke.seq, reason };
    }
    if (action === 'confirm' && outcome !== 'unknown') uncertain.delete(worker);
    else if (outcome === 'unknown' && action !== 'renew') uncertain.set(worker, operation);
  }
  return undefined;
}
