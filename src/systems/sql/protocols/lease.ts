/**
 * A lock without a lock service: a row of the business database, taken by a conditional UPDATE that
 * raises its fence, and ended by the database's clock. And no lock at all: the same row, but whoever
 * asks gets the next number at once, so that conditional writes alone decide whose result counts.
 */
import { notOwner } from '../../../chaos/protocol/failure.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import type { LeaseStep } from '../../../chaos/services/resource/lease-request.ts';
import { pollWhileBusy } from '../../../chaos/protocol/poll.ts';
import {
  betweenRequestsOf,
  everyVariant,
  type AcquireRequest,
  type Grant,
  type LockClient,
  type LockProtocol,
  type MutationRole,
  type ProtocolContext,
  type Reply,
  type WireFormat,
} from '../../../chaos/protocol/protocol.ts';
import { ResourceLeaseTable, type ResourceLeaseRow } from './lease-connection.ts';
import { LeaseObserver, removeRow } from './lease-observer.ts';
import { linesFraming } from '../../../chaos/proxy/framing.ts';

const noLock = { prevented: 'this protocol has no lock, so no worker relies on this record' };

const common = {
  family: 'sql',
  fenced: true,
  expiryGranularityMs: 1,
} as const;

export const sqlLease: LockProtocol = {
  ...common,
  id: 'sql-lease',
  title: 'a lease row in the business database, with attempt, fence and lease_until',
  fenceSource: 'a column of the lease row',
  mutations: everyVariant,
  wire: { framing: linesFraming, requestAction },
  interventions: { 'remove-record': removeRow },
  connect: (context) => Promise.resolve(new LeaseClient(context, 'take')),
  observe: (context) => Promise.resolve(new LeaseObserver(context)),
};

export const noLockAtAll: LockProtocol = {
  ...common,
  id: 'none',
  title: 'no lock: each request gets the next token, and writes are conditional',
  fenceSource: 'a counter in the business database',
  excludes: false,
  mutations: {
    'release-without-owner-check': noLock,
    'renew-without-owner-check': noLock,
    'fence-does-not-grow': 'variant',
    'fence-outside-the-atomic-step': noLock,
    'renew-drops-ttl': noLock,
    'renew-re-creates': noLock,
    'check-then-delete': noLock,
    'expiry-in-a-second-request': noLock,
  },
  wire: { framing: linesFraming, requestAction },
  connect: (context) => Promise.resolve(new LeaseClient(context, 'take-anyway')),
  observe: (context) => Promise.resolve(new LeaseObserver(context)),
};

const actions = [
  [/^(take|set-expiry)/, 'acquire'],
  [/^confirm/, 'confirm'],
  [/^renew/, 'renew'],
  [/^release/, 'release'],
] as const;

/** A quote inside a value is escaped, so this is the step itself. */
function requestAction({
  bytes,
}: Parameters<WireFormat['requestAction']>[0]): ReturnType<WireFormat['requestAction']> {
  const step = /"step":"([a-z-]+)"/.exec(Buffer.from(bytes).toString('latin1'))?.[1];
  return step === undefined ? undefined : actions.find(([pattern]) => pattern.test(step))?.[1];
}

const takeAs: Readonly<Partial<Record<MutationRole, LeaseStep>>> = {
  'fence-does-not-grow': 'take-same-fence',
  'expiry-in-a-second-request': 'take-without-expiry',
};

class LeaseClient implements LockClient {
  readonly #table: ResourceLeaseTable;
  readonly #take: LeaseStep;
  readonly #context: ProtocolContext;

  constructor(context: ProtocolContext, take: LeaseStep) {
    this.#table = new ResourceLeaseTable(context);
    this.#context = context;
    const { mutation } = context;
    this.#take = (mutation === undefined ? undefined : takeAs[mutation]) ?? take;
  }

  /** A repetition with the same token is `busy`: it finds the row taken. */
  async acquire(request: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    let fence: string | undefined;
    if (this.#context.mutation === 'fence-outside-the-atomic-step') {
      const drawn = await this.#table.draw(request.lock);
      if (drawn.outcome !== 'ok') return drawn;
      fence = drawn.fence;
      await betweenRequestsOf(this.#context)();
    }
    const random = this.#context.random ?? Math.random;
    return pollWhileBusy(() => this.#takeOnce(request, fence), request.waitMs, random);
  }

  async #takeOnce(
    { lock, owner, leaseMs }: AcquireRequest,
    fence: string | undefined,
  ): Promise<Reply<{ grant: Grant }>> {
    const sentNs = process.hrtime.bigint();
    const reply =
      fence === undefined
        ? await this.#table.request(this.#take, { name: lock, owner, leaseMs })
        : await this.#table.request('take-numbered', { name: lock, owner, leaseMs, fence });
    if (reply.outcome !== 'ok') return reply;
    const [row] = reply.rows;
    if (row === undefined) return { outcome: 'fail', code: 'busy' };
    if (this.#take === 'take-without-expiry') {
      await betweenRequestsOf(this.#context)();
      const expires = await this.#table.request('set-expiry', { name: lock, leaseMs });
      if (expires.outcome !== 'ok') return expires;
    }
    return { outcome: 'ok', grant: grantOf(lock, owner, row, leaseMs, sentNs) };
  }

  async confirm({ lock, owner }: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    const sentNs = process.hrtime.bigint();
    const reply = await this.#table.request('confirm', { name: lock, owner });
    if (reply.outcome !== 'ok') return reply;
    const [row] = reply.rows;
    if (row === undefined) return notOwner();
    return { outcome: 'ok', grant: grantOf(lock, owner, row, Number(row['ttl_ms']), sentNs) };
  }

  async renew(
    lock: string,
    { owner }: Grant,
    leaseMs: number,
  ): Promise<Reply<{ grantedTtlMs: number }>> {
    const { mutation } = this.#context;
    let step: LeaseStep = 'renew';
    if (mutation === 'renew-without-owner-check') step = 'renew-anyone';
    if (mutation === 'renew-drops-ttl') step = 'renew-without-expiry';
    if (mutation === 'renew-re-creates') step = 'renew-or-take';
    const reply = await this.#table.request(step, { name: lock, owner, leaseMs });
    if (reply.outcome !== 'ok') return reply;
    return reply.rows.length === 0 ? notOwner() : { outcome: 'ok', grantedTtlMs: leaseMs };
  }

  async release(lock: string, { owner }: Grant): Promise<Reply<object>> {
    const { mutation } = this.#context;
    let step: LeaseStep = mutation === 'release-without-owner-check' ? 'release-anyone' : 'release';
    if (mutation === 'check-then-delete') {
      const seen = await this.#table.request('confirm', { name: lock, owner });
      if (seen.outcome !== 'ok') return seen;
      if (seen.rows.length === 0) return notOwner();
      await betweenRequestsOf(this.#context)();
      step = 'release-anyone';
    }
    const reply = await this.#table.request(step, { name: lock, owner });
    if (reply.outcome !== 'ok') return reply;
    return reply.rows.length === 0 ? notOwner() : { outcome: 'ok' };
  }

  /** A database tells nobody that a lease ended: a failing renewal is how a holder finds out. */
  onLost(): void {
    return;
  }

  close(): Promise<void> {
    this.#table.close();
    return Promise.resolve();
  }
}

function grantOf(
  lock: string,
  owner: OwnerToken,
  row: ResourceLeaseRow,
  grantedTtlMs: number,
  sentNs: bigint,
): Grant {
  const fence = BigInt(row['fence'] ?? 0);
  const validUntilNs = sentNs + BigInt(grantedTtlMs) * 1_000_000n;
  return { owner, fence, grantedTtlMs, validUntilNs, record: lock };
}
