/** Gives a lab its folder and its record before anything is started, so that it can always be removed. */
import { randomBytes } from 'node:crypto';
import type { Environment } from '../../base/domain/env.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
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
