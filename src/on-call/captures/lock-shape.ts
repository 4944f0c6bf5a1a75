/** The schema of a captured lock. Captures are untrusted, so every string is escaped again. */
import { z } from 'zod';
import type { Fence } from '../../locks/model/fence.ts';
import type { ChainLink, Holder, OwnerPlace, Waiter, Waiters } from '../../locks/model/holder.ts';
import type { Known } from '../../base/domain/known.ts';
import type { Lease } from '../../locks/model/lease.ts';
import type {
  AgeSource,
  IdentityRecord,
  LockIdentity,
  LockSnapshot,
  ServerView,
} from '../../locks/model/lock.ts';
import { parseText } from '../../base/domain/text.ts';
import { expectValue, parseExpect } from '../../locks/model/grant-marks.ts';

/** A string from the file, escaped for printing. */
export const text = z.string().transform(parseText);
/** 64-bit numbers are stored as decimal strings. */
export const decimal = z
  .string()
  .regex(/^-?\d{1,20}$/, 'expected a decimal number in quotes')
  .transform(BigInt);
export const timestamp = z
  .string()
  .refine((at) => !Number.isNaN(Date.parse(at)), 'expected an RFC 3339 timestamp')
  .transform((at) => new Date(at).toISOString());
export const lockState = z.enum([
  'held',
  'free',
  'no-ttl',
  'orphan-waiters',
  'partial',
  'split',
  'unknown',
]);
const count = z.int().nonnegative();

const reasons = { reason: text, remedy: text.exactOptional() };
const unknownShape = z.object({ kind: z.literal('unknown'), ...reasons });

/** A value that may be unknown. */
export function knownShape<T>(value: z.ZodType<T>): z.ZodType<Known<T>> {
  return z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('known'), value }),
    z.object({ kind: z.literal('partial'), value, ...reasons }),
    unknownShape,
  ]);
}

const lease: z.ZodType<Lease> = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('ttl'),
    ttlMs: z.number(),
    grantedMs: knownShape(z.number()),
    id: text.exactOptional(),
    epoch: text.exactOptional(),
    shared: knownShape(z.array(text)).exactOptional(),
  }),
  z.object({
    kind: z.literal('session'),
    sessionId: text,
    timeoutMs: knownShape(z.number()),
    shared: knownShape(z.array(text)).exactOptional(),
  }),
  z.object({ kind: z.literal('never') }),
  unknownShape.extend({ minTtlMs: z.number().exactOptional() }),
]);

export const fenceShape: z.ZodType<Fence> = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('token'),
    token: decimal,
    source: z.enum(['counter', 'create-revision', 'czxid', 'attempt', 'record']),
  }),
  z.object({ kind: z.literal('none'), whileFree: z.literal(true).optional() }),
  unknownShape,
]);

const place: z.ZodType<Known<OwnerPlace>> = knownShape(
  z.object({
    host: text.exactOptional(),
    pid: z.number().exactOptional(),
    thread: text.exactOptional(),
    source: text,
  }),
);
const mode = z.enum(['read', 'write']).exactOptional();

const holder: z.ZodType<Holder> = z.object({
  owner: text,
  place,
  holds: z.number(),
  mayHoldMore: z.literal(true).exactOptional(),
  lease: lease.exactOptional(),
  mode,
  record: text.exactOptional(),
  application: text.optional(),
});

const waiter: z.ZodType<Waiter> = z
  .object({
    position: count,
    owner: text.optional(),
    record: text.exactOptional(),
    lease: lease.exactOptional(),
    place: place.exactOptional(),
    watches: knownShape(text).exactOptional(),
    mode,
    note: text.exactOptional(),
    application: text.optional(),
    waitedMs: z.number().optional(),
  })
  // JSON omits undefined properties.
  .transform(({ owner, ...rest }) => ({ owner, ...rest }));

const demand = z.object({
  seen: z.enum(['nothing', 'requests', 'extensions', 'blocked-clients', 'subscribers']),
  count: count.optional(),
  isAmbiguous: z.boolean().optional(),
});

const waiters: z.ZodType<Waiters> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('exact'), list: z.array(waiter), omits: text.exactOptional() }),
  z.object({
    kind: z.literal('count'),
    count,
    source: text,
    isComplete: z.literal(true).exactOptional(),
  }),
  unknownShape.extend({ demand: demand.exactOptional() }),
]);

const range = z.object({ minMs: z.number().optional(), maxMs: z.number().optional() });

const chainLink: z.ZodType<ChainLink> = z.object({
  session: text,
  depth: count.max(100_000),
  application: text.optional(),
  address: text.optional(),
  user: text.optional(),
  state: text.optional(),
  transactionAgeMs: z.number().optional(),
  statement: text.optional(),
  waitsFor: text.optional(),
  waitedMs: z.number().optional(),
});

const server: z.ZodType<ServerView> = z.object({
  endpoint: text,
  role: knownShape(text),
  via: text.exactOptional(),
  doubts: z.array(text).exactOptional(),
  slot: z.number().exactOptional(),
  replicaOf: z
    .object({
      primary: text,
      link: z.enum(['up', 'down', 'unknown']),
      lastHeardS: knownShape(z.number()),
      lagBytes: knownShape(z.number()),
    })
    .exactOptional(),
});

const ref = z.object({
  name: text,
  convention: text.exactOptional(),
  holder: text.exactOptional(),
});

/** A placeholder: captures omit the data that a backend compares when releasing a lock. */
const captured = JSON.stringify({ captured: true }) as IdentityRecord;

/** Older captures have only `expect`, which is a value without marks. */
const identity: z.ZodType<LockIdentity> = z
  .object({ expect: text, expectGrant: text.optional() })
  .transform(({ expect, expectGrant = expect }) => ({
    expect,
    record: captured,
    marks: parseExpect(expectGrant).marks,
  }));

export const lockShape: z.ZodType<LockSnapshot> = z
  .object({
    ref,
    partOf: ref.exactOptional(),
    state: lockState,
    recognition: z.object({
      convention: text,
      title: text,
      confidence: z.enum(['high', 'medium', 'low']),
      candidates: z.array(text),
      forced: z.boolean(),
    }),
    mode: z.enum(['exclusive', 'shared', 'semaphore', 'latch']),
    holders: knownShape(z.array(holder)),
    lease,
    waiters,
    chain: z.array(chainLink).optional(),
    blockedBy: text.optional(),
    fence: fenceShape,
    heldForMs: knownShape(z.number()),
    bounds: z.object({ held: range.optional(), sinceRenewal: range.optional() }).optional(),
    mayOverstate: z.boolean().optional(),
    ageSource: z.enum(['server', 'row', 'estimate']).optional(),
    hasEstimatedAge: z.boolean().optional(),
    mayRenewIrregularly: z.boolean().optional(),
    helpers: z.array(text),
    notes: z.array(z.object({ code: text, severity: z.enum(['info', 'warn']), text })),
    identity: identity.optional(),
    server,
  })
  .transform(({ identity: grant, hasEstimatedAge, ...rest }) => ({
    ...rest,
    identity: grant,
    ageSource: rest.ageSource ?? earlierAgeSource(rest, hasEstimatedAge),
  }));

/** Captures up to 0.11.0 marked only an estimate. */
function earlierAgeSource(
  lock: Pick<LockSnapshot, 'lease' | 'heldForMs'>,
  isEstimate = false,
): AgeSource {
  if (isEstimate) return 'estimate';
  return lock.lease.kind === 'session' || lock.heldForMs.kind === 'unknown' ? 'server' : 'row';
}

/** Serializes a lock for a capture, keeping only the part of its identity that `show` prints. */
export function lockJson(lock: LockSnapshot): object {
  const { identity: grant, ageSource = 'estimate', ...fields } = lock;
  const rest = { ...fields, ageSource };
  return grant === undefined
    ? rest
    : { ...rest, identity: { expect: grant.expect, expectGrant: expectValue(grant) } };
}
