/**
 * Cleans up a run's lab after the run exits for any reason. Kills the servers and registered
 * workers, then removes the lab. Stopped workers are not resumed, because they would write.
 *
 * Usage: node reaper.js RECORD_FILE, with stdin piped from the owner.
 */
import { existsSync } from 'node:fs';
import { isRunning } from './kill.ts';
import { readRecord, removeLab } from './records.ts';

/** The pipe closes when the owner exits. Polling covers a pipe held open by another process. */
const pollIntervalMs = 2000;
/** The interval after the pipe closes, which happens just before the owner exits. */
const pollSoonMs = 50;

async function main(file: string): Promise<void> {
  process.title = 'fencepost-reaper';
  // The owner handles Ctrl-C and hangups, and stops the lab itself.
  for (const name of ['SIGINT', 'SIGHUP'] as const) process.on(name, () => undefined);
  let wake = (): void => undefined;
  let pauseMs = pollIntervalMs;
  process.stdin.resume().once('close', () => {
    pauseMs = pollSoonMs;
    wake();
  });
  let record = readRecord(file);
  for (;;) {
    // The lab may still exist if the record was deleted along with its state folder.
    record = readRecord(file) ?? record;
    if (record === undefined || !(existsSync(file) || existsSync(record.folder))) return;
    if (record.owner !== undefined && !(await isRunning(record.owner))) {
      await removeLab(file, record);
      return;
    }
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, pauseMs);
      wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

const [, , file] = process.argv;
if (file === undefined) {
  process.stderr.write('usage: node reaper.js RECORD_FILE\n');
  process.exitCode = 2;
} else {
  await main(file);
  process.exit(0);
}
