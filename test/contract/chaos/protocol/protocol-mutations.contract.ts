/** Protocol contract for mutations: every broken variant must show its defect. */
import { expect, test } from 'vitest';
import {
  mutationRoles,
  type Grant,
  type MutationRole,
  type ObservedState,
} from '../../../../src/chaos/protocol/protocol.ts';
import {
  longLeaseMs,
  take,
  ttlOf,
  withFittingLease,
  type Contender,
  type ProtocolFacts,
  type Stage,
} from './protocol-stage.ts';
import { parseTarget, openProtocol } from '../../../../src/systems/registry.ts';

/** For each role, asserts that the variant has the named defect. */
const damages: Readonly<
  Record<MutationRole, (stage: Stage, facts: ProtocolFacts) => Promise<void>>
> = {
  'release-without-owner-check': async (stage, facts) => {
    const [a, b] = [await stage.contender('release-without-owner-check'), await stage.contender()];
    const lock = stage.lock();
    const old = await take(a, lock, stage.owner('a'), facts.leaseMs);
    await stage.silentUntilGone(a, old.owner);
    const grant = await take(b, lock, stage.owner('b'));
    await stage.observer().state(lock);
    await a.client.release(lock, old);
    expect(await stage.observer().state(lock)).toEqual({ kind: 'absent' });
    const end = await stage.observer().end(lock, grant.owner);
    expect(end).toMatchObject({ cause: 'removed-early' });
  },
  'renew-without-owner-check': async (stage, facts) => {
    const [a, b] = [await stage.contender('renew-without-owner-check'), await stage.contender()];
    const lock = stage.lock();
    const old = await take(a, lock, stage.owner('a'), facts.leaseMs);
    await stage.silentUntilGone(a, old.owner);
    await take(b, lock, stage.owner('b'));
    await a.client.renew(lock, old, 10 * longLeaseMs);
    expect(ttlOf(await stage.observer().state(lock))).toBeGreaterThan(2 * longLeaseMs);
  },
  'renew-drops-ttl': async (stage) => {
    const a = await stage.contender('renew-drops-ttl');
    const lock = stage.lock();
    const grant = await take(a, lock, stage.owner('a'));
    expect(await a.client.renew(lock, grant, longLeaseMs)).toMatchObject({ outcome: 'ok' });
    expect(await stage.observer().state(lock)).toMatchObject({ kind: 'held', ttlMs: undefined });
  },
  'renew-re-creates': async (stage, facts) => {
    const a = await stage.contender('renew-re-creates');
    const lock = stage.lock();
    const old = await take(a, lock, stage.owner('a'), facts.leaseMs);
    await stage.silentUntilGone(a, old.owner);
    expect(await a.client.renew(lock, old, longLeaseMs)).toMatchObject({ outcome: 'ok' });
    expect(await stage.observer().state(lock)).toMatchObject({ kind: 'held', owner: old.owner });
  },
  'fence-does-not-grow': async (stage) => {
    const a = await stage.contender('fence-does-not-grow');
    const lock = stage.lock();
    const first = await take(a, lock, stage.owner('a'));
    await a.client.release(lock, first);
    const second = await take(a, lock, stage.owner('b'));
    expect(second.fence).toBe(first.fence);
  },
  'fence-outside-the-atomic-step': async (stage) => {
    const [lock, role] = [stage.lock(), 'fence-outside-the-atomic-step'] as const;
    const quick = await stage.contender(role);
    const between: Grant[] = [];
    const slow = await stage.contender(role, async () => {
      const grant = await take(quick, lock, stage.owner('quick'));
      await quick.client.release(lock, grant);
      between.push(grant);
    });
    const late = await take(slow, lock, stage.owner('slow'));
    expect(between).toHaveLength(1);
    expect(late.fence ?? 0n).toBeLessThan(between[0]?.fence ?? 0n);
  },
  'expiry-in-a-second-request': async (stage) => {
    const lock = stage.lock();
    const between: ObservedState[] = [];
    const a = await stage.contender('expiry-in-a-second-request', async () => {
      between.push(await stage.observer().state(lock));
    });
    await take(a, lock, stage.owner('a'));
    // A crash between the requests would leave a lock that never expires.
    expect(between).toMatchObject([{ kind: 'held', ttlMs: undefined }]);
    expect(ttlOf(await stage.observer().state(lock))).toBeLessThanOrEqual(longLeaseMs);
  },
  'check-then-delete': async (stage, facts) => {
    const [lock, token] = [stage.lock(), stage.owner('a')];
    const b = await stage.contender();
    const between: Grant[] = [];
    const a: Contender = await stage.contender('check-then-delete', async () => {
      await stage.silentUntilGone(a, token);
      between.push(await take(b, lock, stage.owner('b')));
      await stage.observer().state(lock);
    });
    await withFittingLease(facts, async (leaseMs) => {
      const old = await take(a, lock, token, leaseMs);
      const release = await a.client.release(lock, old);
      const [grant] = between;
      // The lease expired before the check.
      if (grant === undefined) return false;
      expect(release).toMatchObject({ outcome: 'ok' });
      expect(await stage.observer().state(lock)).toEqual({ kind: 'absent' });
      const end = await stage.observer().end(lock, grant.owner);
      expect(end).toMatchObject({ cause: 'removed-early' });
      return true;
    });
  },
};

/** Registers one test per role. Call it inside the protocol's `describe`. */
export function describeMutations(facts: ProtocolFacts, stage: Stage): void {
  test.each(mutationRoles)(
    'variant %s shows its defect, or the protocol states why it cannot occur',
    async (role) => {
      const protocol = await openProtocol(facts.id, parseTarget(facts.lab.target).kind);
      const declared = protocol.mutations[role];
      if (declared === 'variant') return damages[role](stage, facts);
      expect(declared.prevented).toMatch(/\w+ \w+/);
      return undefined;
    },
  );
}
