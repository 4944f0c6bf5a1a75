/**
 * Contract for every lock protocol on a real server. An observer checks the server state, and a
 * worker's proxy drops messages. Protocols declare their differences in `ProtocolFacts` instead of
 * skipping tests.
 */
import { randomBytes } from 'node:crypto';
import { beforeEach, afterEach, describe, expect, test } from 'vitest';
import { openServiceProxies } from '../../../../src/scenario-run/workers/open-proxy.ts';
import type { OwnerToken } from '../../../../src/locks/model/holder.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import type {
  Grant,
  LockObserver,
  LockProtocol,
  MutationRole,
} from '../../../../src/chaos/protocol/protocol.ts';
import { until } from '../../../helpers/until.ts';
import { groupOf } from '../../scenario-run/proxy-group.ts';
import { describeMutations } from './protocol-mutations.contract.ts';
import {
  ascending,
  longLeaseMs,
  requestTimeoutMs,
  take,
  ttlOf,
  type Contender,
  withFittingLease,
  type ProtocolFacts,
} from './protocol-stage.ts';
import { parseTarget, openProtocol } from '../../../../src/systems/registry.ts';

/** Runs the contract of one protocol. Call inside a file that uses a lab. */
export function describeProtocol(facts: ProtocolFacts): void {
  describe(`protocol ${facts.id}`, () => {
    let protocol: LockProtocol;
    let observer: LockObserver;
    let prefix = '';
    let lock = '';
    const opened: (() => Promise<void>)[] = [];

    const contender = async (mutation?: MutationRole, betweenRequests?: () => Promise<void>) => {
      const target = parseTarget(facts.lab.target);
      const asking = { target, requestTimeoutMs, clientName: 'fencepost-test' };
      const servers = await protocol.servers?.(asking);
      const opening = openServiceProxies('A', target, protocol.wire, { servers });
      const { proxies, url } = await opening;
      const client = await protocol.connect({
        ...asking,
        target: parseTarget(url),
        mutation,
        ...(betweenRequests === undefined ? {} : { betweenRequests }),
      });
      opened.push(async () => {
        await client.close();
        await Promise.all(proxies.map((proxy) => proxy.close()));
      });
      return { client, proxy: groupOf(proxies, facts.answeredBy) } satisfies Contender;
    };
    const owner = (name: string) => stringToText(`${name}-${randomBytes(4).toString('hex')}`);
    const heldBy = (token: OwnerToken): object => ({ kind: 'held', owner: token });
    const silentUntilGone = async ({ proxy }: Contender, who: OwnerToken) => {
      proxy.cut('both');
      await until(
        'the silent holder is gone',
        async () => {
          const state = await observer.state(lock);
          return state.kind === 'absent' || state.owner !== who;
        },
        facts.endsWithinMs + 10_000,
      );
      proxy.heal();
    };

    beforeEach(async () => {
      protocol = await openProtocol(facts.id, parseTarget(facts.lab.target).kind);
      prefix = `fp-test-${randomBytes(6).toString('hex')}`;
      lock = `${prefix}/expire-order`;
      observer = await protocol.observe({
        target: parseTarget(facts.lab.target),
        requestTimeoutMs: 2000,
        clientName: 'fencepost-observer',
      });
    });
    afterEach(async () => {
      await Promise.all(opened.splice(0).map((close) => close()));
      await observer.cleanUp(prefix);
      await observer.close();
    });

    test('a free lock is granted, and the server shows the same grant', async () => {
      const a = await contender();
      expect(await observer.state(lock)).toEqual({ kind: 'absent' });
      const beforeNs = process.hrtime.bigint();
      const grant = await take(a, lock, owner('a'));
      expect(await observer.state(lock)).toMatchObject({
        ...heldBy(grant.owner),
        fence: grant.fence,
        record: grant.record,
      });
      expect(grant.fence === undefined).toBe(!protocol.fenced);
      expect(grant.grantedTtlMs).toBeGreaterThan(0);
      const leftNs = grant.validUntilNs - beforeNs;
      expect(leftNs).toBeGreaterThan(0n);
      expect(leftNs).toBeLessThan(BigInt(grant.grantedTtlMs + requestTimeoutMs) * 1_000_000n);
    });

    test('an owner token with special characters round-trips', async () => {
      const a = await contender();
      const token = stringToText('line\nbreak \\ and é');
      await take(a, lock, token);
      expect(await observer.state(lock)).toMatchObject(heldBy(token));
    });

    test('a held lock is refused with a definite code', async () => {
      const [a, b] = [await contender(), await contender()];
      await take(a, lock, owner('a'));
      const request = { lock, owner: owner('b'), leaseMs: longLeaseMs, waitMs: 0 };
      expect(await b.client.acquire(request)).toMatchObject({ outcome: 'fail', code: 'busy' });
    });

    test('a waiter acquires the released lock with a larger fencing token', async () => {
      const [a, b] = [await contender(), await contender()];
      const first = await take(a, lock, owner('a'));
      const waiting = take(b, lock, owner('b'), longLeaseMs, 10_000);
      expect(await a.client.release(lock, first)).toMatchObject({ outcome: 'ok' });
      const second = await waiting;
      expect(await observer.state(lock)).toMatchObject(heldBy(second.owner));
      if (protocol.fenced) expect(second.fence ?? 0n).toBeGreaterThan(first.fence ?? 0n);
    });

    test('a waiter that times out gets busy and does not acquire the lock later', async () => {
      const [a, b] = [await contender(), await contender()];
      const grant = await take(a, lock, owner('a'));
      const request = { lock, owner: owner('b'), leaseMs: longLeaseMs, waitMs: 300 };
      expect(await b.client.acquire(request)).toMatchObject({ outcome: 'fail', code: 'busy' });
      await a.client.release(lock, grant);
      expect(await observer.state(lock)).toEqual({ kind: 'absent' });
    });

    test(`a repeated acquire with the same owner token gives: ${facts.repeatedAcquire}`, async () => {
      const a = await contender();
      const first = await take(a, lock, owner('a'));
      const request = { lock, owner: first.owner, leaseMs: longLeaseMs, waitMs: 0 };
      const again = await a.client.acquire(request);
      if (facts.repeatedAcquire === 'busy') {
        expect(again).toMatchObject({ outcome: 'fail', code: 'busy' });
      } else {
        expect(again).toMatchObject({ outcome: 'ok', grant: { fence: first.fence } });
        expect(await observer.grants(lock)).toHaveLength(1);
      }
    });

    test('confirm returns ok for the holder and not-owner for other clients', async () => {
      const [a, b] = [await contender(), await contender()];
      const grant = await take(a, lock, owner('a'));
      const request = { lock, owner: grant.owner, leaseMs: longLeaseMs, waitMs: 0 };
      const { fence, record } = grant;
      expect(await a.client.confirm(request)).toMatchObject({
        outcome: 'ok',
        grant: { fence, record },
      });
      expect(await b.client.confirm({ ...request, owner: owner('b') })).toMatchObject({
        outcome: 'fail',
        code: 'not-owner',
      });
    });

    test('a release frees the lock, is observed, and succeeds only once', async () => {
      const a = await contender();
      const grant = await take(a, lock, owner('a'));
      await observer.state(lock);
      expect(await a.client.release(lock, grant)).toMatchObject({ outcome: 'ok' });
      expect(await observer.state(lock)).toEqual({ kind: 'absent' });
      expect(await observer.end(lock, grant.owner)).toMatchObject({ cause: facts.releaseIsSeenAs });
      const again = await a.client.release(lock, grant);
      expect(again).toMatchObject({ outcome: 'fail', code: 'not-owner' });
    });

    test('a silent holder loses the lock, and the observer reports the cause', async () => {
      const a = await contender();
      await withFittingLease(facts, async (leaseMs) => {
        const grant = await take(a, lock, owner('a'), leaseMs);
        await silentUntilGone(a, grant.owner);
        const end = await observer.end(lock, grant.owner);
        // The observer polled too few times during the lease.
        if (end.cause === 'unknown') return false;
        expect(end).toMatchObject({ cause: facts.silenceIsSeenAs });
        return true;
      });
    });

    test('renewal prevents a lease from expiring', async () => {
      const a = await contender();
      await withFittingLease(facts, async (leaseMs) => {
        const grant = await take(a, lock, owner('a'), leaseMs);
        const leaseNs = BigInt(grant.grantedTtlMs) * 1_000_000n;
        let validUntilNs = grant.validUntilNs;
        const isOver = () => process.hrtime.bigint() > validUntilNs;
        const renewed = await until(
          'two leases have passed',
          async () => {
            const sentNs = process.hrtime.bigint();
            const reply = await a.client.renew(lock, grant, leaseMs);
            if (reply.outcome !== 'ok' && isOver()) return 'too late';
            expect(reply).toMatchObject({ outcome: 'ok' });
            validUntilNs = sentNs + leaseNs;
            return sentNs > grant.validUntilNs + leaseNs && 'in time';
          },
          2 * grant.grantedTtlMs + 5000,
        );
        const state = await observer.state(lock);
        if (renewed === 'too late' || (state.kind === 'absent' && isOver())) return false;
        expect(state).toMatchObject(heldBy(grant.owner));
        return true;
      });
    });

    test('an expired owner can neither re-create, renew, confirm nor release', async () => {
      const a = await contender();
      const grant = await take(a, lock, owner('a'), facts.leaseMs);
      await silentUntilGone(a, grant.owner);
      const request = { lock, owner: grant.owner, leaseMs: longLeaseMs, waitMs: 0 };
      const replies = [
        await a.client.renew(lock, grant, longLeaseMs),
        await a.client.confirm(request),
        await a.client.release(lock, grant),
      ];
      for (const reply of replies) expect(reply.outcome).not.toBe('ok');
      expect(await observer.state(lock)).toEqual({ kind: 'absent' });
    });

    test("an expired owner can neither release nor extend its successor's lock", async () => {
      const [a, b] = [await contender(), await contender()];
      const old = await take(a, lock, owner('a'), facts.leaseMs);
      await silentUntilGone(a, old.owner);
      const grant = await take(b, lock, owner('b'), longLeaseMs);
      const before = await observer.state(lock);
      const renewal = await a.client.renew(lock, old, 10 * longLeaseMs);
      const release = await a.client.release(lock, old);
      const after = await observer.state(lock);
      for (const reply of [renewal, release]) expect(reply.outcome).not.toBe('ok');
      expect(after).toMatchObject({ ...heldBy(grant.owner), record: grant.record });
      expect(ttlOf(after)).toBeLessThanOrEqual(ttlOf(before));
    });

    test("fencing tokens increase across releases and expiries, in the server's grant order", async () => {
      const [a, b] = [await contender(), await contender()];
      const taken: Grant[] = [];
      for (const name of ['a1', 'a2']) {
        const grant = await take(a, lock, owner(name));
        taken.push(grant);
        await observer.state(lock);
        await a.client.release(lock, grant);
      }
      const silent = await take(a, lock, owner('a3'), facts.leaseMs);
      taken.push(silent);
      await silentUntilGone(a, silent.owner);
      taken.push(await take(b, lock, owner('b')));
      const seen = await observer.grants(lock);
      expect(seen.map((grant) => grant.owner)).toEqual(taken.map((grant) => grant.owner));
      expect(seen.map((grant) => grant.fence)).toEqual(taken.map((grant) => grant.fence));
      const orders = seen.map((grant) => grant.order);
      expect(orders).toEqual([...orders].sort(ascending));
      if (!protocol.fenced) return;
      const fences = taken.map((grant) => grant.fence ?? 0n);
      expect(fences).toEqual([...new Set(fences)].sort(ascending));
    });

    const takesBack = facts.afterNoAnswer === 'clean-up';
    test(`a lost acquire reply is ${takesBack ? 'taken back, and the lock is free' : 'unknown, the server granted it, and confirm gets the grant'}`, async () => {
      const a = await contender();
      const token = owner('a');
      const lost = a.proxy.arm({ what: 'reply', action: 'acquire', nth: 1 });
      const request = { lock, owner: token, leaseMs: longLeaseMs, waitMs: 0 };
      const outcome = takesBack ? 'fail' : 'unknown';
      expect(await a.client.acquire(request)).toMatchObject({ outcome });
      const hit = await lost.hit;
      expect(hit?.requestBytesForwarded).toBeGreaterThan(0);
      expect(hit).toMatchObject({ replyBytesForwarded: 0 });
      expect(hit?.replyBytesReceived).toBeGreaterThan(0);
      if (takesBack) {
        expect(await observer.state(lock)).toEqual({ kind: 'absent' });
        return;
      }
      expect(await observer.state(lock)).toMatchObject(heldBy(token));
      expect(await a.client.confirm(request)).toMatchObject({ outcome: 'ok' });
    });

    test('a lost acquire request has an unknown outcome and creates no lock', async () => {
      const a = await contender();
      const lost = a.proxy.arm({ what: 'request', action: 'acquire', nth: 1 });
      const request = { lock, owner: owner('a'), leaseMs: longLeaseMs, waitMs: 0 };
      expect(await a.client.acquire(request)).toMatchObject({ outcome: 'unknown' });
      expect(await lost.hit).toMatchObject({ requestBytesForwarded: 0 });
      expect(await observer.state(lock)).toEqual({ kind: 'absent' });
    });

    test('a lost release reply is unknown, and the lock is free', async () => {
      const a = await contender();
      const grant = await take(a, lock, owner('a'));
      const lost = a.proxy.arm({ what: 'reply', action: 'release', nth: 1 });
      expect(await a.client.release(lock, grant)).toMatchObject({ outcome: 'unknown' });
      expect(await lost.hit).toBeDefined();
      expect(await observer.state(lock)).toEqual({ kind: 'absent' });
      const again = await a.client.release(lock, grant);
      expect(again).toMatchObject({ outcome: 'fail', code: 'not-owner' });
    });

    test(`an answer that never comes is unknown within its deadline${takesBack ? '' : ', and costs one request'}`, async () => {
      const a = await contender();
      await take(a, lock, owner('a'));
      a.proxy.cut('to-worker');
      const before = a.proxy.framesToServer();
      const request = { lock, owner: owner('b'), leaseMs: longLeaseMs, waitMs: 0 };
      expect(await a.client.acquire(request)).toMatchObject({ outcome: 'unknown' });
      if (!takesBack) expect(a.proxy.framesToServer() - before).toBe(1);
    }, 30_000);

    test('the server sees the proxies as its clients, if it lists clients', async () => {
      const a = await contender();
      await take(a, lock, owner('a'));
      const seen = await observer.clientAddresses();
      const listsClients = /^(?:redis|redlock|zookeeper)-/.test(facts.id);
      expect(seen).toEqual(
        listsClients ? expect.arrayContaining([...a.proxy.upstreamAddresses()]) : undefined,
      );
      expect(a.proxy.upstreamAddresses()).not.toHaveLength(0);
    });

    test('cleanup removes only the records under its prefix', async () => {
      const a = await contender();
      await take(a, lock, owner('a'));
      const kept = await take(a, `fp-keep-${prefix}/lock`, owner('k'));
      await observer.cleanUp(prefix);
      expect(await observer.state(lock)).toEqual({ kind: 'absent' });
      expect(await observer.state(`fp-keep-${prefix}/lock`)).toMatchObject(heldBy(kept.owner));
      await observer.cleanUp(`fp-keep-${prefix}`);
    });

    test('close is idempotent', async () => {
      const a = await contender();
      await a.client.close();
      await a.client.close();
    });

    describeMutations(facts, {
      contender,
      owner,
      silentUntilGone,
      observer: () => observer,
      lock: () => lock,
    });
  });
}
