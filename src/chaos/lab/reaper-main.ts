/**
 * Cleans up a run's labs after the run exits for any reason. Kills the servers and registered
 * workers, then removes the labs. Stopped workers are not resumed, because they would write.
 *
 * Usage: node reaper-main.js RECORDS_FOLDER OWNER_PID OWNER_START_TIME, with stdin piped from the owner.
 * Each line of it names the records of all labs that the owner has at that time.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import type { ProcessIdentity } from '../../base/platform/processes/process-evidence.ts';
import { isRunning } from './kill.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';

/** The pipe closes when the owner exits. Polling covers a pipe held open by another process. */
const pollIntervalMs = 2000;
/** The interval after the pipe closes, which happens just before the owner exits. */
const pollSoonMs = 50;

/** The text of each record, by its file. */
type RecordTexts = ReadonlyMap<string, string | undefined>;

async function main(folder: string, owner: ProcessIdentity): Promise<void> {
  process.title = 'fencepost-reaper';
  // The owner handles Ctrl-C and hangups, and stops the labs itself.
  for (const name of ['SIGINT', 'SIGHUP'] as const) process.on(name, () => undefined);
  let texts: RecordTexts = new Map();
  // A lab may still exist if its record was deleted along with the state folder.
  const readRecords = (files: readonly string[]): void => {
    texts = new Map(files.map((file) => [file, readIfPresent(file) ?? texts.get(file)]));
  };
  const input = { isOpen: true, wake: (): void => undefined };
  createInterface({ input: process.stdin })
    .on('line', (line) => {
      readRecords((line.match(/\S+/g) ?? []).map((name) => join(folder, name)));
    })
    .once('close', () => {
      input.isOpen = false;
      input.wake();
    });
  // The first wait lets the lines arrive, even if the owner is already gone.
  do {
    await new Promise<void>((resolve) => {
      input.wake = resolve;
      void delay(input.isOpen ? pollIntervalMs : pollSoonMs).then(resolve);
    });
    readRecords([...texts.keys()]);
  } while (await isRunning(owner));
  // The owner may have written its last line just before it exited.
  await delay(pollSoonMs);
  await Promise.allSettled([...texts].map(([file, text]) => reap(file, text)));
}

async function reap(file: string, text = ''): Promise<void> {
  // Most reapers never get here, and loading the schema would triple their processor time.
  const { parseRecord, removeLab } = await import('./records.ts');
  const record = parseRecord(text);
  if (record !== undefined && (existsSync(file) || existsSync(record.folder)))
    await removeLab(file, record);
}

const [, , folder, pid, startTime] = process.argv;
if (folder === undefined || pid === undefined || startTime === undefined) {
  process.stderr.write('usage: node reaper-main.js RECORDS_FOLDER OWNER_PID OWNER_START_TIME\n');
  process.exitCode = 2;
} else {
  await main(folder, { pid: Number(pid), startTime });
  process.exit(0);
}
