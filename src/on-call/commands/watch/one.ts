/** Shows or releases one lock from the live screen, with the same guards as `release`. */
import { FencepostError, Interrupted } from '../../../base/domain/errors.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { urlsOfEnvironment } from '../../../cli/chosen-targets.ts';
import { reportError } from '../../../cli/exit.ts';
import { terminalSize } from '../../../cli/full-screen.ts';
import type { Io } from '../../../cli/io.ts';
import { paintFor } from '../../../cli/output.ts';
import { clearTerminal, showPages } from '../common/pages.ts';
import { askKey } from '../../../cli/prompts.ts';
import { ownerWord } from '../../reports/owners.ts';
import type { TargetOptions } from '../../../cli/target-options.ts';
import type { ShowOptions } from '../show/run.ts';
import type { ViewPlace } from './view.ts';
import { withNamedRecording } from '../common/recording-option.ts';

/** Short, because the screen has already been observing the lease. */
const observeMs = 2000;

const goesBack = 'Press Enter or Esc to return to the lock list: ';

/** `target` is an index into the targets. */
export async function showOne(lock: LockSnapshot, target: number, place: ViewPlace): Promise<void> {
  const { showLock } = await import('../show/run.ts');
  const { io } = place;
  await until(io, async () => {
    let text = '';
    const kept: Io = {
      ...io,
      columns: terminalSize().columns,
      out: (more) => {
        text += more;
        return Promise.resolve();
      },
    };
    const options: ShowOptions = {
      ...sameTarget(target, place),
      observe: observeMs,
      sample: 'off',
      output: 'text',
    };
    await clearTerminal(io);
    await showLock(lock.ref.name, options, kept);
    await showPages(text.trimEnd().split('\n'), goesBack, io);
  });
}

/** Releases the grant on the screen. It asks the same questions as `release`. */
export async function releaseOne(
  lock: LockSnapshot,
  target: number,
  place: ViewPlace,
): Promise<void> {
  const { runRelease } = await import('../release/run.ts');
  const { io } = place;
  const expect = lock.identity === undefined ? {} : { expect: lock.identity.expect };
  await until(io, async () => {
    await clearTerminal(io);
    const paint = await paintFor(io);
    await io.out(
      `${paint.heading(releaseHeading(lock, target, place))}\nTo cancel without deleting anything, press Ctrl-C or Esc.\n\n`,
    );
    const options = { ...sameTarget(target, place), ...expect, output: 'text' };
    await runRelease(lock.ref.name, { ...options, execute: true, observe: 'auto' }, io);
    await askKey(`\n${goesBack}`, io);
  });
}

function releaseHeading(lock: LockSnapshot, target: number, place: ViewPlace): string {
  const [name = '', url = ''] = [place.names[target], place.backends[target]?.display];
  const where = name === url ? url : `${name} (${url})`;
  return `release ${lock.ref.name} on ${where}, owner ${ownerWord(lock, false)}`;
}

/** Runs `work`. On an error, prints it and waits for a key. */
async function until(io: Io, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    // Canceling returns to the list. Program shutdown is reported elsewhere.
    if (io.signal.aborted || error instanceof Interrupted) return;
    if (!(error instanceof FencepostError)) throw error;
    reportError(error, io);
    await askKey(`\n${goesBack}`, io).catch(ignoreInterrupted);
  }
}

/** Ctrl-C or the end of input also returns to the list. */
function ignoreInterrupted(error: unknown): void {
  if (!(error instanceof Interrupted)) throw error;
}

/** The options with which `show` and `release` read a target as the watch does. */
export function sameTarget(
  target: number,
  { options, io }: Pick<ViewPlace, 'options' | 'io'>,
): TargetOptions {
  return {
    ownName: true,
    extendBackend: withNamedRecording,
    ...(options.config === undefined ? {} : { config: options.config }),
    ...(options.conventions === undefined ? {} : { conventions: options.conventions }),
    ...(options.pattern === undefined ? {} : { pattern: options.pattern }),
    ...(options.passwordFile === undefined ? {} : { passwordFile: options.passwordFile }),
    ...(options.askPassword === undefined ? {} : { askPassword: options.askPassword }),
    connectTimeout: options.connectTimeout,
    timeout: options.timeout,
    ...oneTarget(options, target, io),
  };
}

/** Selects one of several targets, by context or by URL as it was given. */
function oneTarget(options: TargetOptions, at: number, io: Io): Partial<TargetOptions> {
  const { context, target } = options;
  if (context?.[at] !== undefined) return { context: [context[at]] };
  const url = (target ?? urlsOfEnvironment(io))?.[at];
  // Without a URL, the current context is the only target.
  return url === undefined ? {} : { target: [url] };
}
