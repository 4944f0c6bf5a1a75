/** Gives a lab its folder and its record before anything is started, so that it can always be removed. */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { Socket } from 'node:net';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Environment } from '../../base/domain/env.ts';
import { InternalError } from '../../base/domain/errors.ts';
import { builtModule } from '../../base/platform/built-module.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import type { ProcessIdentity } from '../../base/platform/processes/process-evidence.ts';
import { makeLabFolder, recordsFolder } from './folders.ts';
import { identify } from './kill.ts';
import type { LabSpec } from './lab.ts';
import { noteStarter } from './leftovers.ts';
import type { LabDeployment } from './plan.ts';
import { reservePorts } from './ports.ts';
import { recordFile, writeRecord, type LabRecord } from './records.ts';

export interface LabOptions {
  /**
   * `this-process` (default): the lab ends with this process, however it ends. `nobody`: it runs
   * until `lab down`.
   */
  readonly owner?: 'this-process' | 'nobody';
  readonly env?: Environment;
  /** Aborts startup and removes anything already started. */
  readonly signal?: AbortSignal;
}

interface RegisteredLab extends Pick<LabDeployment, 'port'> {
  readonly file: string;
  /** `port` adds to its ports. */
  readonly record: LabRecord;
}

export async function registerLab(
  spec: LabSpec,
  options: LabOptions,
  isOnDisk: boolean,
): Promise<RegisteredLab> {
  const env = options.env ?? process.env;
  const id = `${spec.system}-${randomBytes(3).toString('hex')}`;
  // Create this first, because a lab without a record would leak.
  makeFolder(recordsFolder(env), 0o700);
  const folder = makeLabFolder(isOnDisk);
  const ports: number[] = [];
  const port = async (...alsoAt: readonly number[]): Promise<number> => {
    const reserved = await reservePorts(folder, alsoAt);
    ports.push(...reserved);
    return reserved[0];
  };
  const file = recordFile(env, id);
  const self = await identify(process.pid);
  if (self !== undefined) noteStarter(folder, self, file);
  const record: LabRecord = {
    schemaVersion: 1,
    id,
    spec: { ...spec, options: { ...spec.options } },
    target: '',
    folder,
    startedAt: new Date().toISOString(),
    ...(self === undefined || options.owner === 'nobody' ? {} : { owner: self }),
    ...(self === undefined ? {} : { starting: self }),
    ports,
    servers: [],
  };
  writeRecord(file, record);
  return { file, record, port };
}

/**
 * Starts the program that removes the lab after this process exits. Its stdin is a pipe that the OS
 * closes on any kind of exit.
 */
export function startReaper(file: string, owner: ProcessIdentity): ChildProcess {
  const script = fileURLToPath(builtModule('chaos/lab/reaper-main.js'));
  if (!existsSync(script)) {
    throw new InternalError(`"${script}" is missing`, {
      code: 'not-built',
      hint: 'run: npm run build',
    });
  }
  const reaper = spawn(process.execPath, [script, file, String(owner.pid), owner.startTime], {
    cwd: dirname(file),
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  reaper.unref();
  // The pipe must not keep the event loop alive either.
  if (reaper.stdin instanceof Socket) reaper.stdin.unref();
  // A broken pipe means that the reaper exited. The next `lab` command cleans up instead.
  reaper.stdin.once('error', () => undefined);
  return reaper;
}
