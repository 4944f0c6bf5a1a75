/**
 * A watchdog process that accompanies every run. When the run ends for any reason, it undoes the
 * remaining journal entries: it kills stopped workers and removes keys and schemas. A run that
 * stays stopped (SIGSTOP, Ctrl-Z) cannot end its faults on time, so it is killed first.
 *
 * Usage: node watchdog-main.js JOURNAL_FILE, with a pipe from the run as standard input. It repeats
 * the journal, because the disk may fail. Passwords come from FENCEPOST_PASSWORD and FENCEPOST_RESOURCE.
 */
import { endStopped, healJournal } from '../../chaos/heal.ts';
import { secretsFrom } from '../../chaos/recovery/secrets.ts';
import { keepJournalOpen } from '../../chaos/recovery/open-journal.ts';
import {
  journalProcessState,
  parseJournal,
  repairJournal,
} from '../../chaos/recovery/undo-journal.ts';
import { deferred, within } from '../../base/domain/deferred.ts';
import { neverAborted, Wakeable } from '../../base/domain/waiting.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';
import { chaosSystems } from '../../systems/registry.ts';

/** The pipe closes when the run ends. A stopped run is detected by polling. */
const pollIntervalMs = 500;
/** The interval after the pipe closes, which happens just before the run exits. */
const pollSoonMs = 50;
/** Long enough for Ctrl-Z and bg. */
const mayBeStoppedForMs = 5000;

async function main(file: string): Promise<void> {
  process.title = 'fencepost-watchdog';
  // The run handles Ctrl-C and a closed terminal itself.
  for (const name of ['SIGINT', 'SIGHUP'] as const) process.on(name, () => undefined);
  let pauseMs = pollIntervalMs;
  const pause = new Wakeable(neverAborted());
  // `heal` may finish the journal and delete it, which only an open file tells from a lost folder.
  const opened = keepJournalOpen(file);
  let received = '';
  const allCopies = (): string => [received, opened.text(), readIfPresent(file) ?? ''].join('\n');
  const header = deferred<undefined>();
  const closed = deferred<undefined>();
  process.stdin.setEncoding('utf8').on('data', (text: string) => {
    received += text;
    if (text.includes('\n')) header.resolve(undefined);
  });
  process.stdin.once('close', () => {
    header.resolve(undefined);
    closed.resolve(undefined);
    pauseMs = pollSoonMs;
    pause.up();
  });
  await header.promise;
  const journal = parseJournal(file, allCopies());
  if (journal === undefined) return;
  let stoppedForMs = 0;
  for (;;) {
    const owner = await journalProcessState(journal);
    if (owner === 'gone') break;
    // Count polls instead of clock time, so that a system suspend does not count.
    stoppedForMs = owner === 'stopped' ? stoppedForMs + pauseMs : 0;
    if (stoppedForMs > mayBeStoppedForMs) {
      await endStopped(journal);
      break;
    }
    await pause.sleep(pauseMs);
  }
  const systems = await chaosSystems();
  await within(closed.promise, pollIntervalMs);
  const text = allCopies();
  const final = parseJournal(file, text) ?? journal;
  // What cannot be undone has to be in the file for `heal`.
  if (final.pending.length > 0) repairJournal(file, text);
  await healJournal(systems, final, secretsFrom(process.env), { isWatchdog: true });
}

const [, , file] = process.argv;
if (file === undefined) {
  process.stderr.write('usage: node watchdog-main.js JOURNAL_FILE\n');
  process.exitCode = 2;
} else {
  await main(file);
  process.exit(0);
}
