/**
 * Cleans up a run's lab after the run exits for any reason. Kills the servers and registered
 * workers, then removes the lab. Stopped workers are not resumed, because they would write.
 *
 * Usage: node reaper-main.js RECORD_FILE OWNER_PID OWNER_START_TIME, with stdin piped from the owner.
 */
import { existsSync } from 'node:fs';
import type { ProcessIdentity } from '../../base/platform/processes/process-evidence.ts';
import { isRunning } from './kill.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';

/** The pipe closes when the owner exits. Polling covers a pipe held open by another process. */
const pollIntervalMs = 2000;
/** The interval after the pipe closes, which happens just before the owner exits. */
const pollSoonMs = 50;

async function main(file: string, owner: ProcessIdentity): Promise<void> {
  process.title = 'fencepost-reaper';
  // The owner handles Ctrl-C and hangups, and stops the lab itself.
  for (const name of ['SIGINT', 'SIGHUP'] as const) process.on(name, () => undefined);
  let wake = (): void => undefined;
  let pauseMs = pollIntervalMs;
  process.stdin.resume().once('close', () => {
    pauseMs = pollSoonMs;
    wake();
  });
  // The lab may still exist if the record was deleted along with its state folder.
  let text = readIfPresent(file);
  while (text !== undefined && (await isRunning(owner))) {
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, pauseMs);
      wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
    text = readIfPresent(file) ?? text;
  }
  if (text !== undefined) await reap(file, text);
}

async function reap(file: string, text: string): Promise<void> {
  // Most reapers never get here, and loading the schema would triple their processor time.
  const { parseRecord, removeLab } = await import('./records.ts');
  const record = parseRecord(text);
  if (record !== undefined && (existsSync(file) || existsSync(record.folder)))
    await removeLab(file, record);
}

const [, , file, pid, startTime] = process.argv;
if (file === undefined || pid === undefined || startTime === undefined) {
  process.stderr.write('usage: node reaper-main.js RECORD_FILE OWNER_PID OWNER_START_TIME\n');
  process.exitCode = 2;
} else {
  await main(file, { pid: Number(pid), startTime });
  process.exit(0);
}
