/**
 * Builds a lock's grants from its operations. Links each grant to its acquire, renewals and
 * releases, and computes the period in which it was definitely held (its core).
 */
import type { TimedEvent } from './timed-events.ts';
import type { HistoryGrant, Operation, Sharing } from './history.ts';
import type { TimelineItem, OpenOperation } from './pair-events.ts';

export interface IndexOptions {
  /** Default lease for acquires that do not specify one, in ms. */
  readonly leaseMs?: number;
}

/** A grant under construction. */
type OpenGrant = { -readonly [Key in keyof HistoryGrant]: HistoryGrant[Key] } & {
  readonly renewals: Operation[];
};

/** Failure codes of a renew, confirm or release that mean the lock was lost. */
export const lossCodes: ReadonlySet<string> = new Set([
  'not-owner',
  'not-held',
  'lost',
  'gone',
  'expired',
  'lease-not-found',
  'session-expired',
  'session-ended',
]);

/** Whether the reply reports that the worker does not hold the lock. */
export function tellsLoss(complete: TimedEvent<'complete'> | undefined): boolean {
  return complete?.outcome === 'fail' && lossCodes.has(complete.code ?? '');
}

/** Returns grants in reply order. Sets `grant` on each operation that belongs to one. */
export function buildGrants(
  timeline: readonly TimelineItem[],
  options: IndexOptions,
): readonly HistoryGrant[] {
  const builder = new GrantBuilder(options);
  for (const entry of timeline) {
    if ('invoke' in entry) builder.add(entry);
    else if (entry.kind === 'notice') builder.lose(entry);
    else builder.observe(entry);
  }
  return builder.finish();
}

/** Makes one pass over a lock's events, visiting operations at invocation. Each step is O(1). */
class GrantBuilder {
  readonly #options: IndexOptions;
  readonly #grants: OpenGrant[] = [];
  readonly #byWorker = new Map<string, OpenGrant>();
  /** Read locks and permits, which a worker may hold in addition to the exclusive lock. */
  readonly #sharedByWorker = new Map<string, OpenGrant>();
  readonly #byOwner = new Map<string, OpenGrant>();
  readonly #byIdentity = new Map<string, OpenGrant>();
  /** Acquires whose reply was lost, by owner: a later confirm proves them. */
  readonly #unproven = new Map<string, OpenOperation>();

  constructor(options: IndexOptions) {
    this.#options = options;
  }

  add(operation: OpenOperation): void {
    switch (operation.invoke.action) {
      case 'acquire':
        this.#acquire(operation);
        return;
      case 'confirm':
        this.#confirm(operation);
        return;
      case 'renew':
        this.#renew(operation);
        return;
      case 'release':
        this.#release(operation);
        return;
      case 'write':
      case 'effect':
      case 'checkpoint':
        operation.grant = this.#grantOf(operation);
    }
  }

  lose(notice: TimedEvent<'notice'>): void {
    const { owner, worker, fence, timeNs: at } = notice;
    const grant = owner === undefined ? this.#byWorker.get(worker) : this.#ownedBy(owner, fence);
    if (grant !== undefined && grant.grantedNs <= at) recordLoss(grant, at, notice.seq);
  }

  /** Records a grant ended by the service or an operator. Expiry of a known lease is ignored. */
  observe(fact: TimedEvent<'observation'>): void {
    if (fact.fact !== 'removal' && fact.fact !== 'expiry') return;
    const { owner } = fact;
    const grant = owner === undefined ? undefined : this.#ownedBy(owner, fact.fence);
    if (grant === undefined || grant.grantedNs > fact.timeNs) return;
    const decided = fact.cause === 'force-released' || fact.cause === 'session-ended';
    const ranOut = fact.cause === 'expired' && grant.validUntilNs === Infinity;
    if (decided || ranOut) grant.endedBy ??= fact;
  }

  finish(): readonly HistoryGrant[] {
    this.#grants.sort((a, b) => a.grantedNs - b.grantedNs);
    this.#grants.forEach((grant, index) => {
      grant.index = index;
      const releasedNs = grant.release?.startNs ?? Infinity;
      grant.endNs = Math.min(releasedNs, grant.lossNs, grant.validUntilNs);
      // The record ended at an unknown time, so the hold is certain only until the last reply.
      if (grant.endedBy !== undefined) {
        const lastSeen = Math.max(grant.grantedNs, grant.renewals.at(-1)?.replyNs ?? 0);
        grant.endNs = Math.min(grant.endNs, lastSeen);
      }
    });
    return this.#grants;
  }

  #acquire(operation: OpenOperation): void {
    if (operation.outcome === 'fail') return;
    if (operation.outcome === 'unknown') {
      const { owner } = operation.invoke;
      if (owner !== undefined) this.#unproven.set(owner, operation);
      return;
    }
    const same = this.#sameGrant(operation);
    if (same === undefined) this.#grant(operation, operation.startNs);
    else {
      // The same owner received the same grant: an idempotent retry or a reentrant acquire.
      operation.grant = same;
      if (operation.complete?.holdCount !== undefined) same.depth += 1;
      extend(same, this.#validUntil(operation, same));
    }
  }

  #sameGrant(operation: OpenOperation): OpenGrant | undefined {
    const { owner } = operation.invoke;
    if (owner === undefined || operation.invoke.limit !== undefined) return undefined;
    const fence = operation.complete?.fence;
    const own = this.#own(operation.invoke);
    const nested = operation.complete?.holdCount !== undefined;
    if (fence !== undefined && !nested) {
      const owned = this.#ownedBy(owner, fence);
      return owned?.fence === fence ? owned : undefined;
    }
    return own?.owner === owner && own.release === undefined ? own : undefined;
  }

  #confirm(operation: OpenOperation): void {
    const known = this.#grantOf(operation);
    operation.grant = known;
    const { owner } = operation.invoke;
    const lost = owner === undefined ? undefined : this.#unproven.get(owner);
    if (operation.outcome !== 'ok') {
      if (known !== undefined) this.#refused(known, operation);
    } else if (lost !== undefined || known === undefined) {
      this.#grant(operation, lost?.startNs ?? operation.startNs);
      if (owner !== undefined) this.#unproven.delete(owner);
    } else if (operation.complete?.validUntilNs !== undefined) {
      extend(known, this.#validUntil(operation, known));
    }
  }

  #renew(operation: OpenOperation): void {
    const grant = this.#grantOf(operation);
    operation.grant = grant;
    if (grant === undefined || grant.release !== undefined) return;
    if (operation.outcome !== 'ok') this.#refused(grant, operation);
    else {
      grant.renewals.push(operation);
      extend(grant, this.#validUntil(operation, grant));
    }
  }

  #release(operation: OpenOperation): void {
    const grant = this.#grantOf(operation);
    operation.grant = grant;
    if (grant === undefined) return;
    if (!stillHeld(grant, operation)) grant.release ??= operation;
    this.#refused(grant, operation);
  }

  #refused(grant: OpenGrant, operation: Operation): void {
    const { complete } = operation;
    if (complete !== undefined && tellsLoss(complete)) {
      recordLoss(grant, operation.replyNs, complete.seq);
    }
  }

  #grant(operation: OpenOperation, startNs: number): void {
    const { invoke, complete } = operation;
    const leaseMs = complete?.grantedTtlMs ?? invoke.leaseMs ?? this.#options.leaseMs;
    const { lock, worker, process, owner } = invoke;
    const grant: OpenGrant = {
      lock,
      worker,
      process,
      owner,
      fence: complete?.fence,
      index: 0,
      sharing: grantSharing(invoke),
      depth: 1,
      proof: operation,
      startNs,
      grantedNs: operation.replyNs,
      validUntilNs: this.#validUntil(operation, { leaseMs }),
      leaseMs,
      renewals: [],
      release: undefined,
      lossNs: Infinity,
      lossSeq: undefined,
      endNs: Infinity,
      endedBy: undefined,
    };
    operation.grant = grant;
    this.#grants.push(grant);
    (grant.sharing === undefined ? this.#byWorker : this.#sharedByWorker).set(worker, grant);
    if (owner === undefined) return;
    const earlier = this.#byOwner.get(owner);
    this.#byOwner.set(owner, grant);
    // An owner with one grant, the usual case, needs no second map.
    for (const one of earlier === undefined ? [] : [earlier, grant]) {
      if (one.fence !== undefined) this.#byIdentity.set(identity(owner, one.fence), one);
    }
  }

  /** Counts the lease from before the request was sent, so the server's cannot end earlier. */
  #validUntil(operation: Operation, grant: Pick<HistoryGrant, 'leaseMs'>): number {
    const { invoke, complete } = operation;
    if (complete?.validUntilNs !== undefined) {
      const leftNs = Number(complete.validUntilNs - invoke.atNs);
      return operation.startNs + leftNs;
    }
    const leaseMs = complete?.grantedTtlMs ?? invoke.leaseMs ?? grant.leaseMs;
    return leaseMs === undefined ? Infinity : operation.startNs + leaseMs * 1e6;
  }

  /** Returns the worker's latest grant. Looks up the owner if a worker continues under a new ID. */
  #grantOf(operation: Operation): OpenGrant | undefined {
    const { owner } = operation.invoke;
    const own = this.#own(operation.invoke);
    if (owner === undefined || own?.owner === owner) return own;
    return this.#ownedBy(owner, operation.invoke.fence);
  }

  /** Prefers the exclusive grant, unless the mode is shared or only a shared grant remains. */
  #own(invoke: TimedEvent<'invoke'>): OpenGrant | undefined {
    const { worker, mode } = invoke;
    const shared = this.#sharedByWorker.get(worker);
    if (mode === 'shared') return shared;
    const exclusive = this.#byWorker.get(worker);
    if (shared === undefined || mode === 'exclusive') return exclusive;
    return exclusive === undefined || exclusive.release !== undefined ? shared : exclusive;
  }

  #ownedBy(owner: string, fence: bigint | undefined): OpenGrant | undefined {
    const latest = this.#byOwner.get(owner);
    if (latest === undefined || fence === undefined || latest.fence === fence) return latest;
    return this.#byIdentity.get(identity(owner, fence)) ?? latest;
  }
}

/** The sharing mode of an acquire; undefined for an exclusive lock. */
export function grantSharing({ mode, limit, permits }: TimedEvent<'invoke'>): Sharing | undefined {
  if (limit !== undefined) return { permits: permits ?? 1, limit };
  return mode === 'shared' ? { permits: 1, limit: Infinity } : undefined;
}

/** Counts one release. Returns whether the owner definitely still holds the reentrant lock. */
function stillHeld(grant: OpenGrant, { outcome, complete }: Operation): boolean {
  if (outcome === 'fail') return grant.depth > 1 && !tellsLoss(complete);
  grant.depth = (outcome === 'ok' ? complete?.holdCount : undefined) ?? grant.depth - 1;
  return grant.depth > 0;
}

function identity(owner: string, fence: bigint): string {
  return `${fence} ${owner}`;
}

function extend(grant: OpenGrant, untilNs: number): void {
  if (untilNs > grant.validUntilNs) grant.validUntilNs = untilNs;
}

function recordLoss(grant: OpenGrant, atNs: number, seq: number): void {
  if (atNs >= grant.lossNs) return;
  grant.lossNs = atNs;
  grant.lossSeq = seq;
}
