/** The twelve points: their questions and default evidence. */
import type { DecisionSeed } from '../model/checklist.ts';
import type { PointId } from '../../locks/model/audit/point-ids.ts';

export interface Point {
  readonly id: PointId;
  readonly question: string;
  /** Set if a manual sign-off is required: what to review, or why. */
  readonly person?: string;
  /** The common checks for this point. Each audit suite adds its own. */
  readonly checks?: readonly string[];
}

/** In the order of the checklist. */
export const points: readonly Point[] = [
  {
    id: 'scope',
    question: 'Which resource does the lock protect, and does its key match that scope?',
    person: 'confirm that the key has the tenant, type and ID, encoded and limited in length',
    checks: ['X02'],
  },
  {
    id: 'writers',
    question: 'Do all writers take the lock, including scripts and old services?',
    person: 'the lock service cannot detect a writer that takes no lock',
  },
  {
    id: 'waiting',
    question: 'Is waiting limited by a deadline, and do retries use backoff and jitter?',
    person: 'review the wait and retry logic in your code',
  },
  {
    id: 'ttl',
    question: 'How was the TTL chosen, and what happens if the work outlasts it?',
    person: 'state how long the work takes, and what happens if renewal stops',
  },
  {
    id: 'owner',
    question: 'Do release and renewal atomically check a unique owner token?',
  },
  {
    id: 'isolation',
    question: 'Is the lock service safe from eviction, and is persistence configured?',
  },
  {
    id: 'failover',
    question: 'Can a failover lose the lock, and is that risk acceptable?',
    person: 'state whether the client waits for replication, and what a lost lock would cause',
  },
  {
    id: 'fence-checked',
    question: 'Is the resource safe from a stale holder, such as by a fencing token?',
    checks: ['X01'],
  },
  {
    id: 'fence-source',
    question: 'Are the scope, source and durability of fencing tokens defined?',
  },
  {
    id: 'idempotence',
    question: 'Are retries idempotent, and are results of old attempts rejected?',
    person: 'review how your code assigns and checks operation IDs',
  },
  {
    id: 'alternatives',
    question: 'Could a constraint, conditional update or queue replace the lock?',
    person: 'this is a design decision',
  },
  {
    id: 'fault-tests',
    question: 'Do fault tests cover pause, expiry, takeover, resumption and failover?',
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
    problem: 'an order or a stock level is updated',
    cost: 'a broken order, stock sold twice',
    mechanism: 'conditional update with state and version, in one transaction',
    lock: 'reduces contention, but does not ensure correctness',
  },
  {
    problem: 'one leader at a time',
    cost: 'conflicting leaders',
    mechanism: 'consensus (etcd, ZooKeeper) with the epoch checked in each result',
    lock: 'session and epoch are the lock',
  },
  {
    problem: 'a long task is taken over when its worker is lost',
    cost: 'overwritten results, repeated steps',
    mechanism: 'lease + checkpoint + fence; results of old attempts are rejected',
    lock: 'selects the worker',
  },
  {
    problem: 'a third-party API does not support idempotency keys',
    cost: 'a repeated irreversible action',
    mechanism: 'reconciliation by a business ID, and manual repair',
    lock: 'only makes duplicates less likely',
  },
];
