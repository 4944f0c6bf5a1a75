/** The grants of one run, indexed so that the cost of a request does not grow with their number. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Exchange } from '../traffic/trace.ts';
import { expires, isWorkUnder, type InstanceGrant, type LockScope } from './grant.ts';

export class GrantIndex {
  /** In the order in which they began. */
  readonly all: InstanceGrant[] = [];
  /** Increases when a grant begins, ends or is found to guard work. */
  revision = 0;
  readonly #scope: LockScope;
  /** By owner and record. */
  readonly #open = new Map<string, InstanceGrant>();
  /** The open grants of the lock. */
  readonly #held = new Set<InstanceGrant>();
  /** Open grants under which no work has been seen. */
  readonly #unused = new Set<InstanceGrant>();
  /** The number of open grants, by the signature of the request that acquired them. */
  readonly #counts = new Map<string | undefined, number>();

  constructor(scope: LockScope) {
    this.#scope = scope;
  }

  open(owner: InstanceName, record: string): InstanceGrant | undefined {
    return this.#open.get(owner + record);
  }

  heldBy(owner: InstanceName): readonly InstanceGrant[] {
    return [...this.#held].filter((grant) => grant.owner === owner);
  }

  /** How many of the records that requests with this signature created are still held. */
  openCount(signature: string): number {
    return this.#counts.get(signature) ?? 0;
  }

  begin(grant: InstanceGrant): void {
    this.all.push(grant);
    this.#open.set(grant.owner + grant.record, grant);
    this.#unused.add(grant);
    this.#count(grant, 1);
    this.classify(grant);
  }

  /** A record may count as the lock only once it has an expiry. */
  classify(grant: InstanceGrant): void {
    if (this.#scope.isLock(grant.record, expires(grant))) this.#held.add(grant);
  }

  end(grant: InstanceGrant): void {
    grant.toMs = performance.now();
    this.#open.delete(grant.owner + grant.record);
    this.#held.delete(grant);
    this.#unused.delete(grant);
    this.#count(grant, -1);
  }

  /** Marks the grants under which a completed request changed data. */
  noteWork(exchange: Exchange): void {
    for (const grant of this.#unused) {
      if (!isWorkUnder(grant, exchange)) continue;
      grant.guardsWork = true;
      this.#unused.delete(grant);
      this.revision += 1;
    }
  }

  #count({ acquiredBy }: InstanceGrant, change: number): void {
    const signature = acquiredBy?.signature;
    this.#counts.set(signature, (this.#counts.get(signature) ?? 0) + change);
    this.revision += 1;
  }
}
