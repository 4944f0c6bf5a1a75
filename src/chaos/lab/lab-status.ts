/** Reports the status of this user's labs, and selects and stops labs. */
import { setTimeout as delay } from 'node:timers/promises';
import { UsageError } from '../../base/domain/errors.ts';
import { didYouMean } from '../../base/domain/nearest.ts';
import type { Environment } from '../../base/domain/env.ts';
import { isRunning } from './kill.ts';
import type { LabInfo } from './lab.ts';
import { printableSpec } from './lab-spec.ts';
import {
  describeRecord,
  keptRecords,
  listRecords,
  readRecord,
  recordFile,
  removeLab,
  type LabRecord,
} from './records.ts';
import { listOwn } from './compose/engine.ts';

const startingPollMs = 50;

export interface LabStatus extends LabInfo {
  readonly folder: string;
  readonly ageMs: number;
  /** `partly`: some of its servers were killed. */
  readonly state: 'starting' | 'running' | 'partly' | 'stopped';
}

/** All labs, oldest first. */
export async function labStatus(env: Environment, now: Date): Promise<readonly LabStatus[]> {
  return Promise.all(listRecords(env).map((record) => statusOf(record, now)));
}

async function runningServers({ servers, compose }: LabRecord): Promise<readonly boolean[]> {
  if (compose === undefined) return Promise.all(servers.map((server) => isRunning(server)));
  const containers = await listOwn(compose, ['ps']);
  return typeof containers === 'string' ? [] : containers.map(() => true);
}

async function statusOf(record: LabRecord, now: Date): Promise<LabStatus> {
  const running = await runningServers(record);
  const state =
    record.starting !== undefined
      ? 'starting'
      : running.every((each) => !each)
        ? 'stopped'
        : running.length >= record.spec.members && running.every(Boolean)
          ? 'running'
          : 'partly';
  const ageMs = now.getTime() - new Date(record.startedAt).getTime();
  const spec = printableSpec(record.spec);
  return { ...describeRecord(record), spec, folder: record.folder, ageMs, state };
}

/**
 * Selects the lab with this ID. Without an ID, selects the only lab started by `lab up`, or all of
 * them with `all`. A run's labs end with the run and can be selected only by ID. Has no side
 * effects.
 * @returns the lab IDs
 * @throws {UsageError} `unknown-lab`, or `which-lab` if several are running and none was named
 */
export async function chooseLabs(
  env: Environment,
  { id, all }: { readonly id: string | undefined; readonly all: boolean },
): Promise<readonly string[]> {
  if (id !== undefined) return [findRecord(listRecords(env), id).id];
  const kept = await keptRecords(env);
  const own = kept.filter(({ owner }) => owner === undefined).map((record) => record.id);
  if (all || own.length <= 1) return own;
  throw new UsageError(`${own.length} labs are running`, {
    code: 'which-lab',
    hint: `specify a lab, or use --all: ${own.join(', ')}`,
  });
}

/**
 * Stops and removes labs. Waits for a lab that is still starting, to avoid leaking a server.
 * @returns the IDs of the stopped labs
 */
export async function stopLabs(
  env: Environment,
  ids: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const stopped: string[] = [];
  for (const id of ids) {
    const file = recordFile(env, id);
    const record = await whenStarted(file, signal);
    // The lab failed to start and has already been removed.
    if (record === undefined) continue;
    await removeLab(file, record);
    stopped.push(id);
  }
  return stopped;
}

async function whenStarted(file: string, signal: AbortSignal): Promise<LabRecord | undefined> {
  for (;;) {
    signal.throwIfAborted();
    const record = readRecord(file);
    if (record?.starting === undefined || !(await isRunning(record.starting))) return record;
    await delay(startingPollMs);
  }
}

function findRecord(records: readonly LabRecord[], id: string): LabRecord {
  const record = records.find((each) => each.id === id);
  if (record !== undefined) return record;
  const ids = records.map((each) => each.id);
  throw new UsageError(`there is no lab "${id}"`, {
    code: 'unknown-lab',
    hint: didYouMean(id, ids) ?? 'list the running labs: fencepost lab status',
  });
}
