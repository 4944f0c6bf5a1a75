/** Schemas and assertions for the fixtures of real lock libraries. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { z } from 'zod';
import { valueOf } from '../../../../src/base/domain/known.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';

const expectationSchema = z.object({
  name: z.string(),
  /** Default: `held`. */
  state: z.string().optional(),
  /** Null if the convention stores no owner. */
  owner: z.union([z.string(), z.array(z.string()), z.null()]),
  ttl_ms: z.number().nullable(),
  waiters: z.array(z.string()),
  /** Null: none, or assigned by the server (`fence_source`). */
  fence: z.number().nullable(),
  holds: z.number().nullable(),
  mode: z.enum(['exclusive', 'shared', 'semaphore', 'latch']),
});

/** How fencepost is expected to recognize the record. */
const recognitionSchema = z.strictObject({
  convention: z.string(),
  /** Other conventions that also match. */
  candidates: z.array(z.string()).default([]),
  /** The record is recognized only if its convention is specified. */
  told: z.boolean().default(false),
  /** False if the convention forbids a forced release. */
  released: z.boolean().default(true),
  /** Number of setup records that a release deletes. */
  deletes: z.number().default(1),
  /** Other setup records that `ls --all` shows. */
  also_listed: z.array(z.string()).default([]),
});

export type Expectation = z.output<typeof expectationSchema>;

export interface Fixture<S> {
  readonly library: string;
  readonly variant: string;
  readonly setup: readonly S[];
  readonly expect: Expectation;
  readonly recognised: z.output<typeof recognitionSchema>;
  /** Source of the server-assigned fencing token, if any. */
  readonly fence_source?: string | undefined;
}

/** Returns a system's fixtures, each paired with its `library/variant` label. */
export function readFixtures<S>(
  system: string,
  step: z.ZodType<S>,
): readonly (readonly [string, Fixture<S>])[] {
  const schema = z.object({
    library: z.string(),
    /** The version that wrote the records, if they were captured from the running library. */
    version: z.string().optional(),
    variant: z.string(),
    setup: z.array(step).min(1),
    expect: expectationSchema,
    recognised: recognitionSchema,
    fence_source: z.string().optional(),
  });
  const file = new URL(`../../../fixtures/lock-fixtures/${system}.jsonl`, import.meta.url);
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
  return lines
    .map((line) => schema.parse(JSON.parse(line)))
    .map((one) => [`${one.library}/${one.variant}`, one] as const);
}

/**
 * Asserts the name, mode, owners, waiters and lease. Waiters may be unknown if none are expected.
 */
export function checkExpectation(lock: LockSnapshot, wanted: Expectation): void {
  expect(lock.ref.name).toBe(wanted.name);
  expect(lock.mode).toBe(wanted.mode);
  expect(lock.state).toBe(wanted.state ?? 'held');
  const owners = valueOf(lock.holders)?.map((holder) => holder.owner);
  expect(owners).toEqual(wanted.owner === null ? undefined : [wanted.owner].flat());
  checkWaiters(lock, wanted.waiters);
  if (wanted.ttl_ms === null) return;
  const leftMs = lock.lease.kind === 'ttl' ? lock.lease.ttlMs : NaN;
  expect(leftMs).toBeLessThanOrEqual(wanted.ttl_ms);
  expect(leftMs).toBeGreaterThan(wanted.ttl_ms - 5_000);
}

function checkWaiters({ waiters }: LockSnapshot, wanted: readonly string[]): void {
  switch (waiters.kind) {
    case 'exact':
      expect(waiters.list.map((one) => one.owner)).toEqual(wanted);
      return;
    case 'count':
      expect(waiters.count).toBe(wanted.length);
      return;
    case 'unknown':
      expect(wanted).toEqual([]);
  }
}

const timeFormats: Readonly<Record<string, (offset: number) => string>> = {
  Ms: (offset) => String(Date.now() + offset),
  Seconds: (offset) => String(Math.floor(Date.now() / 1000) + offset),
  Iso: (offset) => new Date(Date.now() + offset).toISOString(),
  Sql: (offset) => new Date(Date.now() + offset).toISOString().replace('T', ' ').slice(0, -1),
};

/**
 * Fixtures store times relative to their capture: `{nowSeconds-20}`, and with an offset in
 * milliseconds, `{nowMs+500}`, `{nowIso+500}` and `{nowSql+500}`.
 */
export function resolveTime(text: string): string {
  return text.replace(
    /\{now(\w+)([+-]\d+)\}/g,
    (whole, unit: string, offset: string) => timeFormats[unit]?.(Number(offset)) ?? whole,
  );
}

/** Also resolves a binary word, which is stored as `{hex:00ff}`. */
export function resolveWord(word: string): string | Buffer {
  const hex = /^\{hex:([\da-f]+)\}$/.exec(word)?.[1];
  return hex === undefined ? resolveTime(word) : Buffer.from(hex, 'hex');
}
