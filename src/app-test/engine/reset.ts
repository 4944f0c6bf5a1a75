/** Puts the servers into the state in which every run of the program begins. */
import pLimit from 'p-limit';
import { untilAborted } from '../../base/domain/waiting.ts';
import { learnSecretColumns } from '../testbed/secret-columns.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { processServers } from '../instance/process-server.ts';
import type { RestoreData } from '../../chaos/services/server-data.ts';
import { withStepsFor } from '../file/enqueue.ts';
import { unitKindOf } from '../unit/kinds.ts';
import type { ProgramKnowledge } from '../unit/work-watch.ts';
import { runSteps } from './setup-steps.ts';

/** With `--jobs`, the steps run for several sets of servers, and a migration may also build files. */
const oneAtATime = pLimit(1);

/** The testbed with the steps that precede a run of this program. A run that delivers tasks enqueues them itself. */
export function withStepsOf(testbed: Testbed, { profile, enqueueing }: ProgramKnowledge): Testbed {
  const ofUnit = unitKindOf(testbed.file, profile).enqueueing?.(profile);
  const file = withStepsFor(testbed.file, enqueueing ?? ofUnit);
  return file === testbed.file ? testbed : { ...testbed, file };
}

/** Restores the data of `prepare`, and runs `setup`. @throws {Inconclusive} */
export async function resetServers(testbed: Testbed): Promise<void> {
  await restorePrepared(testbed);
  await renewProcessServers(testbed);
  await runWithServers(testbed, 'setup');
  testbed.ownKeys?.requireRestored();
  await untilAborted(learnSecretColumns(testbed), testbed.signal);
}

/** Restores the snapshot of `prepare`, or else makes a new one. @throws {Inconclusive} */
export async function restorePrepared(testbed: Testbed): Promise<void> {
  const { prepared, temporary, ownKeys, file, signal } = testbed;
  const erase = async (): Promise<void> => {
    const all = ownKeys === undefined ? temporary : [...temporary, ownKeys];
    await untilAborted(Promise.all(all.map((data) => data.erase())), signal);
  };
  const run = (): Promise<void> => oneAtATime(() => runPrepare(testbed));
  const isFirst = prepared.stepCount !== file.prepare.length;
  const restore = isFirst ? undefined : prepared.restore;
  if (restore !== undefined && (await untilAborted(restore(), signal))) return;
  prepared.callers = prepared.restore = undefined;
  prepared.stepCount = file.prepare.length;
  await erase();
  if (file.prepare.length === 0) return;
  await ((isFirst ? prepared.first?.({ run, erase }, file) : undefined) ?? run());
  prepared.restore = await takeSnapshot(testbed);
  testbed.onProgress('the data is prepared; running the program');
}

export async function restartExpiryLogs({ temporary, signal }: Testbed): Promise<void> {
  const restarts = temporary.map(async ({ data }) => data?.expiries?.restart());
  await untilAborted(Promise.all(restarts), signal);
}

/** Restarts or resets the server of each `process` dependency. @throws {Inconclusive} */
export async function renewProcessServers(testbed: Testbed): Promise<void> {
  for (const server of processServers(testbed)) await server.renew();
}

/** No snapshot holds the data of a `process`, so no run may begin with what these steps leave there. */
async function runPrepare(testbed: Testbed): Promise<void> {
  const mayReachThem = testbed.file.prepare.some(({ sql }) => sql === undefined);
  if (mayReachThem) await renewProcessServers(testbed);
  await runWithServers(testbed, 'prepare');
  testbed.prepared.hasRunSteps = true;
  testbed.onProgress('the data is prepared');
  if (mayReachThem) for (const server of processServers(testbed)) await server.stop();
}

/** The crash of a server is the more likely cause of a failed step. */
async function runWithServers(testbed: Testbed, section: 'prepare' | 'setup'): Promise<void> {
  await runSteps(testbed, section).finally(() => {
    for (const server of processServers(testbed)) server.requireIntact();
  });
}

/** @returns undefined if a server has data that a snapshot cannot hold */
export async function takeSnapshot({
  temporary,
  ownKeys,
  signal,
}: Testbed): Promise<RestoreData | undefined> {
  const snapshots = temporary.map(async ({ data }) => data?.snapshot());
  if (ownKeys !== undefined) snapshots.push(ownKeys.snapshot());
  const restores = await untilAborted(Promise.all(snapshots), signal);
  if (!restores.every((restore) => restore !== undefined)) return undefined;
  return async () => !(await Promise.all(restores.map((restore) => restore()))).includes(false);
}
