/** `ls --stuck`: buffers a listing, then prints the locks that need attention and their fixes. */
import { causeOf, type StuckCause } from '../../../domain/lock/diagnosis.ts';
import type { LockSnapshot } from '../../../domain/lock/lock.ts';
import type { Backend } from '../../../locks/backend.ts';
import type { Subject } from '../../../inspect/triage/observe.ts';
import { Triage } from '../../../inspect/triage/triage.ts';
import { shellQuote } from '../../../platform/terminal/escape.ts';
import { cureLines } from '../../../reports/locks/stuck.ts';
import type { Context } from '../../config/contexts-schema.ts';
import type { Io } from '../../io.ts';
import { refFlags } from '../../lock-ref.ts';
import { aboutLock, isSessionLock } from '../../next-command.ts';
import { withProgress } from '../../output.ts';
import { targetFlag } from '../../target-options.ts';
import type { ListOptions } from './options.ts';
import type { ListingSink } from './output.ts';
import type { SavedListing } from './save.ts';
import type { Totals } from './totals.ts';
import { urlsOfEnvironment } from '../../chosen-targets.ts';

/** A target. One read from a capture has only `display`. */
interface Source {
  readonly display?: string;
  readonly backend?: Backend;
  readonly context?: Context | undefined;
}

interface Output {
  readonly sink: ListingSink;
  readonly totals: Totals;
  readonly save?: SavedListing | undefined;
}

const maxPrintedCures = 10;

export class StuckListing {
  readonly #sources: readonly Source[];
  readonly #options: ListOptions;
  readonly #io: Io;
  readonly #triage: Triage;

  constructor(sources: readonly Source[], options: ListOptions, io: Io) {
    this.#sources = sources;
    this.#options = options;
    this.#io = io;
    this.#triage = new Triage(options.from === undefined ? (options.observe ?? 'auto') : 'off');
  }

  add(lock: LockSnapshot, target: number): void {
    this.#triage.add(lock, target);
  }

  async print({ sink, totals, save }: Output): Promise<void> {
    const backends = this.#sources.map(({ backend }) => backend);
    const { stuck, summary } = await withProgress('observing the locks', this.#io, () =>
      this.#triage.finish(backends, this.#io.signal),
    );
    const cures: string[] = [];
    const wanted = stuck.filter(({ lock }) => this.#options.state?.includes(lock.state) !== false);
    for (const [index, subject] of wanted.entries()) {
      if (totals.full()) break;
      const { lock, target } = subject;
      const { code, text, advice } = causeOf(lock);
      const diagnosis = { cause: code, text, advice, command: this.#command(subject) };
      totals.count(lock);
      await save?.lock(lock, target);
      await sink.lock({ ...this.#origin(target), lock, diagnosis });
      if (index < maxPrintedCures) cures.push(...cureLines(lock, diagnosis));
      if (index === maxPrintedCures) cures.push('For the other diagnoses, use -o json.');
    }
    totals.setStuck(summary, [...cures, ...this.#bulkCure(wanted)]);
  }

  #origin(target: number): { readonly target: string; readonly context: string | undefined } {
    const { backend, display = '', context } = this.#sources[target] ?? {};
    return { target: backend?.display ?? display, context: context?.name };
  }

  #command(subject: Subject): string | undefined {
    const { lock, target } = subject;
    const backend = this.#sources[target]?.backend;
    if (backend === undefined) return undefined;
    if (lock.blockedBy !== undefined) {
      const flags = [...this.#targetFlags(target, 'release'), '--end-session', '--execute'];
      return aboutLock('release', lock.blockedBy, flags);
    }
    const action = actionOf(subject, backend);
    const { pattern = [] } = this.#options;
    return aboutLock(action, lock.ref.name, [
      ...this.#targetFlags(target, action),
      ...refFlags({ pattern }, action === 'clean' ? { name: lock.ref.name } : lock.ref),
      ...(action === 'release' && isSessionLock(lock) ? ['--end-session'] : []),
      ...(action === 'show' ? [] : ['--execute']),
    ]);
  }

  #targetFlags(index: number, action: StuckCause['action']): readonly string[] {
    const context = this.#sources[index]?.context;
    const usesOtherAccount = action !== 'show' && context?.release !== undefined;
    const options: ListOptions = usesOtherAccount
      ? { ...this.#options, passwordIsReadOnly: true }
      : this.#options;
    if (this.#sources.length === 1) return targetFlag(options);
    if (context !== undefined) return targetFlag({ ...options, context: [context.name] });
    const urls = options.target ?? urlsOfEnvironment(this.#io) ?? [];
    return targetFlag({ ...options, target: urls.slice(index, index + 1) });
  }

  /** Offered only if every listed lock needs a release. A cycle needs just one. */
  #bulkCure(stuck: readonly Subject[]): readonly string[] {
    const backend = this.#sources[0]?.backend;
    const { save, state, limit } = this.#options;
    if (backend === undefined || this.#sources.length > 1 || stuck.length < 2) return [];
    const needsRelease = (one: Subject): boolean =>
      actionOf(one, backend) === 'release' && one.isInCycle !== true && !isSessionLock(one.lock);
    if ((state ?? limit) !== undefined || !stuck.every(needsRelease)) return [];
    const words = [shellQuote(save ?? 'FILE'), ...this.#targetFlags(0, 'release'), '--execute'];
    return [
      `To release all of them${save === undefined ? ', add --save FILE, then run' : ''}:`,
      `  fencepost release --from ${words.join(' ')}`,
    ];
  }
}

/** Falls back to `show` if the usual fix cannot work on this lock. */
function actionOf({ lock, detail }: Subject, backend: Backend): StuckCause['action'] {
  const { action } = causeOf(lock);
  const isPossible = {
    release: lock.identity !== undefined,
    clean: backend.cleaning.can && (detail === undefined || detail.leftovers !== undefined),
    show: true,
  };
  return isPossible[action] && lock.server.replicaOf === undefined ? action : 'show';
}
