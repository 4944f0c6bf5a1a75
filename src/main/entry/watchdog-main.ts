/**
 * A watchdog process that accompanies every run. When the run ends for any reason, it undoes the
 * remaining journal entries: it kills stopped workers and removes keys and schemas. A run that
 * stays stopped (SIGSTOP, Ctrl-Z) cannot end its faults on time, so it is killed first.
 *
 * Usage: node watchdog-main.js JOURNAL_FILE, with a pipe from the run as standard input. Passwords
 * come from FENCEPOST_PASSWORD and FENCEPOST_RESOURCE.
 */
import { endStopped, healJournal } from '../../chaos/heal.ts';
import { secretsFrom } from '../../chaos/recovery/secrets.ts';
import { journalProcessState, readJournal } from '../../chaos/recovery/undo-journal.ts';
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
  let wake = (): void => undefined;
  process.stdin.resume().once('close', () => {
    pauseMs = pollSoonMs;
    wake();
  });
  let stoppedForMs = 0;
  for (;;) {
    const journal = readJournal(file);
    if (journal === undefined) return;
    const owner = await journalProcessState(journal);
    if (owner === 'gone') break;
    // Count polls instead of clock time, so that a system suspend does not count.
    stoppedForMs = owner === 'stopped' ? stoppedForMs + pauseMs : 0;
    if (stoppedForMs > mayBeStoppedForMs) {
      await endStopped(journal);
      break;
    }
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, pauseMs);
      wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
  const systems = await chaosSystems();
  const journal = readJournal(file);
  if (journal !== undefined)
    await healJournal(systems, journal, secretsFrom(process.env), {
      isWatchdog: true,
    });
}

const [, , file] = process.argv;
if (file === undefined) {
  process.stderr.write('usage: node watchdog-main.js JOURNAL_FILE\n');
  process.exitCode = 2;
} else {
  await main(file);
  process.exit(0);
}
