/**
 * Each lab has a JSON record in the user's state folder, so that other commands can find it, even
 * after a crash. All callers share the same removal code.
 */
import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import writeFileAtomic from 'write-file-atomic';
import { z } from 'zod';
import { parseJson } from '../../base/domain/json.ts';
import type { ProcessIdentity } from '../../base/platform/processes/process-evidence.ts';
import { recordsFolder, removeLabFolder } from './folders.ts';
import type { Environment } from '../../base/domain/env.ts';
import { isRunning, killLabProcesses } from './kill.ts';
import type { LabInfo } from './lab.ts';
import { removeClockMemory } from './shared-memory.ts';
import { releasePorts } from './ports.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import { projectShape, removeProject } from './compose/engine.ts';

export const identityShape = z.object({ pid: z.int().positive(), startTime: z.string() });

const recordShape = z.object({
  schemaVersion: z.literal(1),
  id: z.string(),
  spec: z.object({
    system: z.string().regex(/^[\w-]+$/),
    members: z.int().positive(),
    // Absent in older records.
    tls: z.boolean().default(false),
    options: z.record(z.string(), z.string()),
  }),
  target: z.string(),
  folder: z.string(),
  startedAt: z.string(),
  /** Absent for a lab that outlives its command. */
  owner: identityShape.optional(),
  /** The starting process. Absent once all servers are ready. */
  starting: identityShape.optional(),
  ports: z.array(z.int()),
  /** Present for a copy of a Compose project. Its containers are not among `servers`. */
  compose: projectShape.optional(),
  servers: z.array(
    z.object({
      name: z.string(),
      pid: z.int().positive(),
      startTime: z.string(),
      host: z.string(),
      port: z.int(),
      otherPorts: z.record(z.string(), z.int()),
      dataDir: z.string(),
      logFile: z.string(),
    }),
  ),
});

export type LabRecord = Readonly<z.infer<typeof recordShape>>;

export function recordFile(env: Environment, id: string): string {
  return join(recordsFolder(env), `${id}.json`);
}

/** Writes the record atomically. */
export function writeRecord(file: string, record: LabRecord): void {
  makeFolder(dirname(file), 0o700);
  // No fsync: a lab does not survive a reboot.
  writeFileAtomic.sync(file, `${JSON.stringify(record, undefined, 2)}\n`, {
    mode: 0o600,
    fsync: false,
  });
}

/** Returns undefined if the file is missing or invalid. */
export function readRecord(file: string): LabRecord | undefined {
  return parseRecord(readIfPresent(file) ?? '');
}

/** Returns undefined if the text is not a valid record. */
export function parseRecord(text: string): LabRecord | undefined {
  return recordShape.safeParse(parseJson(text)).data;
}

/** All labs of this user, oldest first. */
export function listRecords(env: Environment): readonly LabRecord[] {
  const folder = recordsFolder(env);
  if (!existsSync(folder)) return [];
  return readdirSync(folder)
    .filter((name) => name.endsWith('.json'))
    .flatMap((name) => readRecord(join(folder, name)) ?? [])
    .sort((a, b) => a.startedAt.localeCompare(b.startedAt));
}

/** Returns the record without its internal fields. */
export function describeRecord(record: LabRecord): LabInfo {
  const { id, spec, target, servers, startedAt, owner } = record;
  return {
    id,
    spec,
    target,
    startedAt,
    ownerPid: owner?.pid,
    servers: servers.map(({ startTime: _, ...server }) => server),
  };
}

/**
 * Kills the lab's servers and registered workers, and removes its folder, port reservations and
 * record. Idempotent and safe to call concurrently.
 */
export async function removeLab(file: string, record: LabRecord): Promise<void> {
  // Servers may have been started since the record was read.
  const servers = [...record.servers, ...(readRecord(file)?.servers ?? [])];
  // Kill workers first, so that they never see the servers fail. Do not resume stopped workers.
  const groups = [...adoptedProcesses(record.folder), ...servers];
  await killLabProcesses(groups, record.folder);
  for (const { pid } of servers) await removeClockMemory(pid);
  if (record.compose !== undefined) await removeProject(record.compose, file);
  removeLabFolder(record.folder);
  releasePorts(record.ports);
  rmSync(file, { force: true });
}

/** The labs whose run or starter was killed, or that were lost in a reboot. */
export async function abandonedRecords(env: Environment): Promise<readonly LabRecord[]> {
  const abandoned: LabRecord[] = [];
  for (const record of listRecords(env))
    if (await isOver(recordFile(env, record.id), record)) abandoned.push(record);
  return abandoned;
}

/** All other labs, oldest first. */
export async function keptRecords(env: Environment): Promise<readonly LabRecord[]> {
  const kept: LabRecord[] = [];
  for (const record of listRecords(env)) {
    if (!(await isOver(recordFile(env, record.id), record))) kept.push(record);
  }
  return kept;
}

async function isOver(file: string, record: LabRecord): Promise<boolean> {
  return !existsSync(record.folder) || (await isAbandoned(file, record));
}

/**
 * Whether the lab's owner or starter has died. Rereads the record, because the starter may have
 * finished normally since `seen` was read.
 */
export async function isAbandoned(file: string, seen: LabRecord): Promise<boolean> {
  const keeper = keeperOf(seen);
  if (keeper === undefined || (await isRunning(keeper))) return false;
  const last = readRecord(file);
  return last !== undefined && keeperOf(last)?.pid === keeper.pid;
}

/** The process whose exit ends the lab. Undefined once a lab without an owner is ready. */
function keeperOf(record: LabRecord): ProcessIdentity | undefined {
  return record.owner ?? record.starting;
}

/** Records a process group that must end with the lab. No fsync: a reboot ends the group too. */
export function adoptProcess(folder: string, { pid, startTime }: ProcessIdentity): void {
  appendFileSync(processesFile(folder), `${pid} ${startTime}\n`, { mode: 0o600 });
}

function processesFile(folder: string): string {
  return join(folder, 'processes');
}

/** Returns the registered groups. Ignores a last line that a crash left unterminated. */
export function adoptedProcesses(folder: string): readonly ProcessIdentity[] {
  const file = processesFile(folder);
  if (!existsSync(file)) return [];
  return [...readFileSync(file, 'utf8').matchAll(/^(\d+) (.+)\n/gm)].map(([, pid, startTime]) => ({
    pid: Number(pid),
    startTime: startTime ?? '',
  }));
}
