/** Runs `release` and `clean` in this process, with every soft guard about the holder overridden. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Backend } from '../../../../../src/locks/backend.ts';
import { lockRef } from '../../../../../src/on-call/commands/common/lock-ref.ts';
import { FencepostError } from '../../../../../src/base/domain/errors.ts';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import { AuditLog } from '../../../../../src/on-call/release-log/audit-log.ts';
import { cleanWord, executeClean, planClean } from '../../../../../src/on-call/release/clean.ts';
import { executeRelease } from '../../../../../src/on-call/release/execute.ts';
import type { Guard } from '../../../../../src/on-call/release/guard.ts';
import { planRelease, type PlanRequest } from '../../../../../src/on-call/release/plan.ts';
import { forever } from '../../../locks/backend/subject.ts';
import { openTarget } from '../../../systems/redis/redis-seeder.ts';

export interface Options {
  readonly convention?: string;
  readonly holder?: string;
  readonly holdMs?: number;
  /** Runs between the plan and its execution. */
  readonly meanwhile?: () => Promise<unknown>;
}

export const holdOwner = stringToText('fencepost-hold:test');
export const client = (n: number): string => `6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:${n}`;
export const token = (n: number): string =>
  `7a02be10c4d14f6b9f31c0aa55e2${String(n).padStart(4, '0')}`;
export const numbers = (length: number): number[] => Array.from({ length }, (_, n) => n);

/** Opens a target until the end of the test. */
export async function open(url: string): Promise<Backend> {
  const backend = await openTarget(url);
  onTestFinished(() => backend.close());
  return backend;
}

export function request(name: string, options: Options = {}): PlanRequest {
  return {
    ref: lockRef(name, options),
    execute: true,
    interactive: true,
    expect: undefined,
    confirm: undefined,
    reason: stringToText('test'),
    context: undefined,
    production: undefined,
    observe: 'off',
    overrides: new Map(),
    holdMs: options.holdMs,
    holdOwner,
    endSession: false,
    fenceFloor: undefined,
    notify: undefined,
    soonMs: 0,
  };
}

const how = {
  operator: { user: 'test', host: 'test' },
  timeoutMs: 5_000,
  verifyMs: 0,
  notifyMs: 0,
};

/** The outcome, an error code, or `plan:GUARD` if the plan is refused. */
export function release(backend: Backend, name: string, options: Options = {}): Promise<string> {
  return withLog(async (log) => {
    const plan = await planRelease(backend, request(name, options), log, forever);
    const guard = plan.refusedBy.find(stands);
    if (guard !== undefined) return `plan:${guard.name}`;
    await options.meanwhile?.();
    return (await executeRelease(backend, { ...plan, refusedBy: [] }, log, how, forever)).outcome;
  });
}

export function clean(backend: Backend, name: string, options: Options = {}): Promise<string> {
  return withLog(async (log) => {
    const plan = await planClean(backend, request(name, options), log, forever);
    const guard = plan.refusedBy.find(stands);
    if (guard !== undefined) return `plan:${guard.name}`;
    await options.meanwhile?.();
    return cleanWord(
      (await executeClean(backend, { ...plan, refusedBy: [] }, log, how, forever)).result,
    );
  });
}

function stands({ level, name }: Guard): boolean {
  return level === 'hard' || name === 'account-may-release';
}

async function withLog(act: (log: AuditLog) => Promise<string>): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'fencepost-outcome-'));
  try {
    return await act(await AuditLog.open(join(folder, 'releases.jsonl'), undefined));
  } catch (error) {
    if (error instanceof FencepostError) return error.code;
    throw error;
  } finally {
    await rm(folder, { recursive: true });
  }
}
