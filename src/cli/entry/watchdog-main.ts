/**
 * A small program beside every run: when the run is gone, however it ended, it heals what the
 * journal says is left: stopped workers are killed, keys and schemas removed. A run that stays
 * stopped (SIGSTOP, Ctrl-Z) ends no fault in its time: it is killed first.
 *
 * Usage: node watchdog-main.js JOURNAL_FILE, with standard input a pipe from the run. Passwords
 * come from FENCEPOST_PASSWORD and FENCEPOST_RESOURCE.
 */
import { endStopped, healJournal, secretsFrom } from '../../chaos/recovery/heal.ts';
import { ownerOf, readJournal } from '../../chaos/recovery/undo-journal.ts';
import { chaosSystems } from '../../systems/registry.ts';

/** The pipe closes when the run ends. A stopped run is detected by polling. */
const pollIntervalMs = 500;
/** Once the pipe is closed the run is about to be gone: its files close before it ends. */
const pollSoonMs = 50;
/** Long enough for Ctrl-Z and bg. */
const mayBeStoppedForMs = 5000;

async function main(file: string): Promise<void> {
  process.title = 'fencepost-watchdog';
  // Ctrl-C and a closing terminal are for the run, which undoes everything itself.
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
    const owner = await ownerOf(journal);
    if (owner === 'gone') break;
    // Counted in polls, not by the clock: when the whole machine slept, we slept as well.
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
  const journal = readJournal(file);
  if (journal !== undefined)
    await healJournal(await chaosSystems(), journal, secretsFrom(process.env));
}

const [, , file] = process.argv;
if (file === undefined) {
  process.stderr.write('usage: node watchdog-main.js JOURNAL_FILE\n');
  process.exitCode = 2;
} else {
  await main(file);
  process.exit(0);
}
