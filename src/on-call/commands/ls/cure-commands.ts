/** The command that `ls --stuck` suggests for a lock, with the flags that select it on its target. */
import { urlsOfEnvironment } from '../../../cli/chosen-targets.ts';
import type { Context } from '../../../cli/config/contexts-schema.ts';
import type { Io } from '../../../cli/io.ts';
import { targetFlag } from '../../../cli/target-options.ts';
import type { StuckCause } from '../../../locks/model/diagnosis.ts';
import { hasJobEnded } from '../../../locks/model/job.ts';
import type { LockRef, LockSnapshot } from '../../../locks/model/lock.ts';
import { editFlags } from '../../release/edit-flags.ts';
import type { Cure } from '../../triage/cure.ts';
import type { Subject } from '../../triage/observe.ts';
import { refFlags } from '../common/lock-ref.ts';
import { aboutLock, expectFlag } from '../common/next-command.ts';
import { recordingFlag } from '../common/recording-option.ts';
import { sampleFlag } from '../common/sample-option.ts';
import type { ListOptions } from './options.ts';

type Sources = readonly { readonly context?: Context | undefined }[];

const maxRememberedNames = 50_000;

export class CureCommands {
  readonly #sources: Sources;
  readonly #options: ListOptions;
  readonly #io: Io;
  /** By target and name: whether several locks have the name, so that it needs a convention. */
  readonly #isShared = new Map<string, boolean>();

  constructor(sources: Sources, options: ListOptions, io: Io) {
    this.#sources = sources;
    this.#options = options;
    this.#io = io;
  }

  /** Call it for each listed lock. */
  note({ ref, state }: LockSnapshot, target: number): void {
    const name = `${target} ${ref.name}`;
    if (state !== 'free' && this.#isShared.size < maxRememberedNames)
      this.#isShared.set(name, this.#isShared.has(name));
  }

  of(subject: Subject, { action, ref, expect, endSession = false, edit }: Cure): string {
    const { target } = subject;
    const context = this.#sources[target]?.context;
    const { pattern = [] } = this.#options;
    const selection = this.#selection(subject, ref);
    // Production requires a reason on the command line, so the plan comes first.
    const needsStatement = action === 'release' && !hasJobEnded(subject.job);
    const reason = needsStatement ? '--holder-stopped "…"' : '--reason "…"';
    const execution = context?.production === true ? reason : '--execute';
    return aboutLock(action, ref.name, [
      ...this.#targetFlags(target, action),
      ...(action === 'clean' ? [] : recordingFlag(this.#options)),
      ...refFlags({ pattern, ...selection }, ref),
      ...editFlags(edit),
      ...(endSession ? ['--end-session'] : []),
      ...(action === 'show' ? sampleFlag(this.#options) : [...expectFlag(expect), execution]),
    ]);
  }

  /** The convention, if the name alone would not select the record as a lock. */
  #selection({ lock, target, marker }: Subject, { name }: LockRef): Pick<LockRef, 'convention'> {
    if (marker !== undefined) return marker.holds === 'owner' ? {} : { convention: 'plain' };
    const isShared = name === lock.ref.name && this.#isShared.get(`${target} ${name}`);
    return isShared === true ? { convention: lock.recognition.convention } : {};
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
}
