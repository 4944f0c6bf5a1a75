/** `ls --stuck`: buffers a listing, then prints the locks that need attention and their fixes. */
import { causeOf, type StuckCause } from '../../../domain/lock/diagnosis.ts';
import type { LockSnapshot } from '../../../domain/lock/lock.ts';
import { editFlags } from '../../../inspect/release/edit-flags.ts';
import {
  cureOf,
  fitsBulkRelease,
  withDetail,
  withoutRelease,
  type Cure,
} from '../../../inspect/triage/cure.ts';
import type { Backend } from '../../../locks/backend.ts';
import type { Subject } from '../../../inspect/triage/observe.ts';
import { Triage } from '../../../inspect/triage/triage.ts';
import { shellQuote } from '../../../platform/terminal/escape.ts';
import { cureLines, doubtLines, type DiagnosedLock } from '../../../reports/locks/stuck.ts';
import type { Context } from '../../config/contexts-schema.ts';
import type { Io } from '../../io.ts';
import { refFlags } from '../../lock-ref.ts';
import { aboutLock, expectFlag } from '../../next-command.ts';
import { withProgress } from '../../output.ts';
import { recordingFlag, targetFlag } from '../../target-options.ts';
import type { ListOptions } from './options.ts';
import type { ListingSink } from './output.ts';
import type { SavedListing } from './save.ts';
import type { Totals } from './totals.ts';
import { urlsOfEnvironment } from '../../chosen-targets.ts';
import { verdictOf } from '../../../inspect/triage/verdict.ts';
import { groupBy } from '../../../domain/group-by.ts';
import { hasHoldLimit } from '../../../inspect/triage/max-hold.ts';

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

/** Each of the first locks is read again, for the evidence about its holder. */
const maxInspected = 20;
const maxRememberedNames = 50_000;

export class StuckListing {
  readonly #sources: readonly Source[];
  readonly #options: ListOptions;
  readonly #io: Io;
  readonly #triage: Triage;
  /** By target and name: whether several locks have the name, so that it needs a convention. */
  readonly #isShared = new Map<string, boolean>();

  constructor(sources: readonly Source[], options: ListOptions, io: Io) {
    this.#sources = sources;
    this.#options = options;
    this.#io = io;
    this.#triage = new Triage(
      options.from === undefined ? (options.observe ?? 'auto') : 'off',
      options.maxHold,
    );
  }

  add(lock: LockSnapshot, target: number): void {
    this.#triage.add(lock, target);
    const name = `${target} ${lock.ref.name}`;
    if (lock.state !== 'free' && this.#isShared.size < maxRememberedNames)
      this.#isShared.set(name, this.#isShared.has(name));
  }

  async print({ sink, totals, save }: Output): Promise<void> {
    const backends = this.#sources.map(({ backend }) => backend);
    const { stuck, summary } = await withProgress('observing the locks', this.#io, () =>
      this.#triage.finish(backends, this.#io.signal),
    );
    const wanted = stuck.filter(({ lock }) => this.#options.state?.includes(lock.state) !== false);
    const isTable = ['table', 'wide'].includes(this.#options.output);
    const found: Record<'stuck' | 'undecided', DiagnosedLock[]> = { stuck: [], undecided: [] };
    let allNeedRelease = true;
    for (const subject of stuckFirst(await this.#withDetails(stuckFirst(wanted)))) {
      if (totals.full()) break;
      const { lock, target } = subject;
      const { diagnosis, cure } = await this.#diagnose(subject);
      allNeedRelease &&= fitsBulkRelease(subject, cure);
      found[diagnosis.verdict].push({ lock, diagnosis });
      totals.count(lock);
      await save?.lock(lock, target);
      if (diagnosis.verdict === 'stuck' || !isTable)
        await sink.lock({ ...this.#origin(target), lock, diagnosis });
    }
    const lacksVerdicts = save !== undefined || this.#options.output === 'name';
    totals.setStuck({ ...summary, confirmed: found.stuck.length }, [
      ...cureLines(found.stuck),
      ...(allNeedRelease && wanted.length > 1 ? this.#bulkCure() : []),
      ...doubtLines(found.undecided),
      ...this.#maxHoldHint(found.undecided),
      ...(lacksVerdicts && found.undecided.length > 0
        ? ['--save and -o name include these undecided locks; check each holder before a release']
        : []),
    ]);
  }

  #maxHoldHint(undecided: readonly DiagnosedLock[]): readonly string[] {
    const { maxHold, from } = this.#options;
    const canDecide = ({ lock }: DiagnosedLock): boolean =>
      hasHoldLimit(lock) &&
      (lock.heldForMs.kind === 'known' ||
        this.#sources.some((one) => one.backend?.hasTables !== true));
    return (maxHold ?? from) === undefined && undecided.some(canDecide)
      ? ['if you know how long a healthy holder keeps these locks, add it, as in --max-hold 30s']
      : [];
  }

  async #withDetails(subjects: readonly Subject[]): Promise<readonly Subject[]> {
    const detailed: Subject[] = [];
    for (const subject of subjects.slice(0, maxInspected)) {
      const backend = this.#sources[subject.target]?.backend;
      detailed.push(backend ? await withDetail(subject, backend, this.#io.signal) : subject);
    }
    return [...detailed, ...subjects.slice(maxInspected)];
  }

  async #diagnose(
    subject: Subject,
  ): Promise<Pick<DiagnosedLock, 'diagnosis'> & { readonly cure: Cure | undefined }> {
    const backend = this.#sources[subject.target]?.backend;
    const { code, text, advice } = causeOf(subject.lock);
    const { verdict, evidence } = verdictOf(subject);
    const usual = backend && (await cureOf(subject, backend, this.#io.signal));
    const cure = verdict === 'stuck' ? usual : usual && withoutRelease(usual, subject);
    const command = cure && this.#command(subject, cure);
    return {
      diagnosis: { cause: code, text, verdict, evidence, advice: usual?.advice ?? advice, command },
      cure,
    };
  }

  #origin(target: number): { readonly target: string; readonly context: string | undefined } {
    const { backend, display = '', context } = this.#sources[target] ?? {};
    return { target: backend?.display ?? display, context: context?.name };
  }

  #command(
    { lock, target }: Subject,
    { action, ref, expect, endSession = false, edit }: Cure,
  ): string {
    const context = this.#sources[target]?.context;
    const { pattern = [] } = this.#options;
    const isShared = ref.name === lock.ref.name && this.#isShared.get(`${target} ${ref.name}`);
    const selection = isShared === true ? { convention: lock.recognition.convention } : {};
    // Production requires a reason on the command line, so the plan comes first.
    const execution = context?.production === true ? '--reason "…"' : '--execute';
    return aboutLock(action, ref.name, [
      ...this.#targetFlags(target, action),
      ...(action === 'clean' ? [] : recordingFlag(this.#options)),
      ...refFlags({ pattern, ...selection }, ref),
      ...editFlags(edit),
      ...(endSession ? ['--end-session'] : []),
      ...(action === 'show' ? [] : [...expectFlag(expect), execution]),
    ]);
  }

  #targetFlags(index: number, action: StuckCause['action']): readonly string[] {
    const context = this.#sources[index]?.context;
    const usesOtherAccount = action !== 'show' && context?.release !== undefined;
    const options: ListOptions = usesOtherAccount
      ? { ...this.#options, passwordIsReadOnly: true }
      : this.#options;
    // The current context can change before the command is run.
    if (context !== undefined) return targetFlag({ ...options, context: [context.name] });
    if (this.#sources.length === 1) return targetFlag(options);
    const urls = options.target ?? urlsOfEnvironment(this.#io) ?? [];
    return targetFlag({ ...options, target: urls.slice(index, index + 1) });
  }

  /** Offered only for the complete listing of one target. */
  #bulkCure(): readonly string[] {
    const { save, state, limit } = this.#options;
    if (this.#sources.length > 1 || (state ?? limit) !== undefined) return [];
    const words = [shellQuote(save ?? 'FILE'), ...this.#targetFlags(0, 'release'), '--execute'];
    return [
      `To release all of them${save === undefined ? ', add --save FILE, then run' : ''}:`,
      `  fencepost release --from ${words.join(' ')}`,
    ];
  }
}

function stuckFirst(subjects: readonly Subject[]): readonly Subject[] {
  const byVerdict = groupBy(subjects, (subject) => verdictOf(subject).verdict);
  return [...(byVerdict.get('stuck') ?? []), ...(byVerdict.get('undecided') ?? [])];
}
