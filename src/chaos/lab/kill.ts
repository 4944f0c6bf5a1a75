/** Kills only a lab's own processes, found by identity or by the folder they write to. */
import { readlinkSync, readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { readIfPresent } from '../../base/platform/files/read-file.ts';
import {
  openProcessReader,
  signalGroup,
  type ProcessFacts,
  type ProcessIdentity,
} from '../../base/platform/processes/process-evidence.ts';
import { InternalError } from '../../base/domain/errors.ts';
import { sendSignal } from '../../base/platform/processes/tagged-processes.ts';
import { removeSharedMemory } from './shared-memory.ts';

const reader = openProcessReader();
const killDeadlineMs = 10_000;

/** Whether this exact process is still running. Zombies are not running. */
export async function isRunning(identity: ProcessIdentity): Promise<boolean> {
  const facts = await reader.read(identity.pid);
  return facts?.startTime === identity.startTime && facts.state !== 'Z';
}

/** Returns a process's identity, or undefined if the pid does not exist. */
export async function identify(pid: number): Promise<ProcessIdentity | undefined> {
  const facts = await reader.read(pid);
  return facts && { pid, startTime: facts.startTime };
}

/**
 * Sends SIGKILL to the leader's process group without resuming stopped members. Also kills members
 * that outlived the leader, unless its pid has been reused.
 */
export async function killGroup(leader: ProcessIdentity): Promise<void> {
  // 0 means the caller's own group to kill(2), and foreign groups to a container's /proc.
  if (leader.pid <= 1) return;
  if (await signalGroup(leader, 'SIGKILL', reader)) return;
  const leaderNow = await reader.read(leader.pid);
  if (leaderNow !== undefined && leaderNow.startTime !== leader.startTime) return;
  for (const { pid } of await reader.readGroup(leader.pid)) sendSignal(pid, 'SIGKILL');
}

/** Kills every group and every server of the folder; resolves when all have ended. */
export async function killLabProcesses(
  groups: readonly ProcessIdentity[],
  folder: string,
): Promise<void> {
  for (const group of groups) await killGroup(group);
  const deadline = Date.now() + killDeadlineMs;
  while (await anythingLeft(groups, folder)) {
    if (Date.now() > deadline) {
      throw new InternalError(
        `the lab's server processes in "${folder}" are still running after SIGKILL`,
        {
          code: 'unkillable',
          hint: 'they are blocked on I/O or belong to another user: check them with ps',
        },
      );
    }
    for (const { pid } of (await processesOf(folder)) ?? []) sendSignal(pid, 'SIGKILL');
    await delay(20);
  }
  await removeSharedMemory(folder);
}

async function anythingLeft(groups: readonly ProcessIdentity[], folder: string): Promise<boolean> {
  for (const group of groups) if (await isRunning(group)) return true;
  return (await processesOf(folder))?.[0] !== undefined;
}

/**
 * Returns the processes whose stdout is in the folder, as is every lab server's. This finds servers
 * whose pid was never recorded, but not a shell whose working directory is the folder. Without
 * /proc it returns undefined, and only the recorded groups can be ended.
 */
export async function processesOf(folder: string): Promise<readonly ProcessFacts[] | undefined> {
  if (process.platform !== 'linux') return undefined;
  const found: ProcessFacts[] = [];
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name) || !belongsTo(folder, name)) continue;
    const facts = await reader.read(Number(name));
    if (facts !== undefined && facts.state !== 'Z') found.push(facts);
  }
  return found;
}

function belongsTo(folder: string, pid: string): boolean {
  const output = standardOutput(pid);
  if (output !== undefined) return output.startsWith(`${folder}/`);
  // In a container, even root cannot inspect the open files of a server that runs as `nobody`.
  const title = readIfPresent(`/proc/${pid}/cmdline`) ?? '';
  return title.startsWith(`postgres: ${basename(folder)}: `);
}

function standardOutput(pid: string): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/fd/1`);
  } catch {
    // The process has exited, is a zombie, or belongs to another user.
    return undefined;
  }
}
