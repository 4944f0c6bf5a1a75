/** The twelve points: what each asks, who can answer it, and what usually does. */
import type { DecisionSeed, PointId } from '../../domain/audit/checklist.ts';

export interface Point {
  readonly id: PointId;
  readonly question: string;
  /** Why no machine can answer it alone; undefined where evidence is enough. */
  readonly person?: string;
  /**
   * Set if the point is about the team's code. It then requires a signed answer, or a run of the
   * team's worker in which these invariants held.
   */
  readonly codeInvariants?: readonly string[];
  /** The common checks for this point. Each audit suite adds its own. */
  readonly checks?: readonly string[];
  readonly scenarios: readonly string[];
}

/** In the order of the checklist. */
export const points: readonly Point[] = [
  {
    id: 'scope',
    question:
      'Which business resource does the lock protect, and is the key exactly its scope (tenant, type, id; encoded, bounded in length)?',
    person: 'only you know what the lock protects',
    checks: ['X02'],
    scenarios: [],
  },
  {
    id: 'writers',
    question: 'Do all writers go through this protocol; which scripts or old services bypass it?',
    person: 'a writer that takes no lock is not seen at the lock service',
    scenarios: [],
  },
  {
    id: 'waiting',
    question:
      'Is waiting bounded by the caller’s deadline, and is retry free of fixed-interval storms?',
    person: 'waiting and retrying happen in your code',
    scenarios: [],
  },
  {
    id: 'ttl',
    question: 'What data set the TTL; what happens when a task outlives it or the watchdog stops?',
    person: 'only your measurements say how long the work takes',
    scenarios: ['renewals-late', 'renewals-starve'],
  },
  {
    id: 'owner',
    question: 'Does the value identify one acquisition, and are release and renewal atomic on it?',
    codeInvariants: ['no-foreign-release'],
    scenarios: ['unlock-after-expiry'],
  },
  {
    id: 'isolation',
    question:
      'Is the lock service apart from evictable caches; which maxmemory-policy and persistence?',
    scenarios: [],
  },
  {
    id: 'failover',
    question:
      'Can a failover lose the lock, does the client wait for replication, is the rest of the window acceptable?',
    person: 'whether the rest of the window is acceptable is yours to say',
    scenarios: [],
  },
  {
    id: 'fence-checked',
    question: 'Does the real resource check the fencing token of a resumed old holder?',
    codeInvariants: ['no-stale-write-accepted'],
    checks: ['X01'],
    scenarios: ['paused-holder-resumes'],
  },
  {
    id: 'fence-source',
    question: 'Are token scope, source and durability across restart settled?',
    scenarios: [],
  },
  {
    id: 'idempotence',
    question: 'How are repeats of one attempt made idempotent and results of old attempts refused?',
    person: 'operation ids and their checks are in your code',
    scenarios: ['reply-lost'],
  },
  {
    id: 'alternatives',
    question:
      'Could a unique constraint, conditional update, partitioned queue or task table replace the lock?',
    person: 'it is a decision',
    scenarios: [],
  },
  {
    id: 'fault-tests',
    question: 'Do fault tests cover pause, expiry, takeover, resumption and failover?',
    codeInvariants: [],
    scenarios: ['paused-holder-resumes'],
  },
];

/** Common uses of a lock, the cost of a duplicate execution, and the safer mechanism. */
export const decisionSeeds: readonly DecisionSeed[] = [
  {
    problem: 'the same request must create one record',
    cost: 'a duplicate record, a double charge',
    mechanism: 'unique index on an idempotency key',
    lock: 'none needed',
  },
  {
    problem: 'many instances refill one cache entry',
    cost: 'a wasted query',
    mechanism: 'single-flight in each process, a short lock between them',
    lock: 'a single Redis lock is enough',
  },
  {
    problem: 'an order or a stock is updated',
    cost: 'a broken order, stock sold twice',
    mechanism: 'conditional update with state and version, in one transaction',
    lock: 'lowers contention, proves nothing',
  },
  {
    problem: 'one leader at a time',
    cost: 'two leaders that work against each other',
    mechanism: 'consensus (etcd, ZooKeeper) with the epoch checked in each result',
    lock: 'session and epoch are the lock',
  },
  {
    problem: 'a long task is taken over when its worker is lost',
    cost: 'old results over new ones, steps done twice',
    mechanism: 'lease + checkpoint + fence; results of old attempts are refused',
    lock: 'says who tries',
  },
  {
    problem: 'a third party is called that knows no idempotency key',
    cost: 'an effect that cannot be taken back, twice',
    mechanism: 'reconciliation by a business number, and repair by hand',
    lock: 'lowers the odds only',
  },
];
