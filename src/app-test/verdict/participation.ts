/** Decides whether an operation took no part in a trial, so that its work may be missing. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import {
  guessedNames,
  type OperationRecord,
  type RecordedWrite,
  type RunResult,
} from '../record/result.ts';
import { announcesSkip, hasFailed, type Proof } from './outcomes.ts';
import type { Reference } from './reference.ts';
import { notIgnored, responseName, type Covers } from './tables.ts';
import { WriteKinds, writtenBy, type WriteKind } from './writes.ts';

export interface JudgedTrial {
  readonly result: RunResult;
  readonly oneProcess: boolean;
}

export class Participation {
  readonly #reference: Reference;
  readonly #trial: JudgedTrial;
  readonly #covers: Covers;
  readonly #kinds: WriteKinds;

  constructor(reference: Reference, trial: JudgedTrial, covers: Covers, kinds: WriteKinds) {
    this.#reference = reference;
    this.#trial = trial;
    this.#covers = covers;
    this.#kinds = kinds;
  }

  hasFailed(name: InstanceName): boolean {
    const operation = this.#trial.result.operations[name];
    return operation !== undefined && hasFailed(this.#reference, name, operation);
  }

  /** Whether the operation changes data when it runs alone. */
  writes(name: InstanceName): boolean {
    return this.#reference.alone(name).some((one) => this.#work(one).length > 0);
  }

  /** Whether the operation has committed everything that it commits when it runs alone. */
  isComplete(name: InstanceName): boolean {
    const done = this.#work(this.#trial.result.operations[name]);

    return this.#reference.alone(name).some((alone) => {
      const usual = this.#work(alone);
      return (
        usual.length > 0 &&
        usual.every(({ signature }) => count(done, signature) >= count(usual, signature))
      );
    });
  }

  /** Whether the operation answered with a refusal, and sent a write that no serial run has, as an undo does. */
  mayHaveUndone(name: InstanceName): boolean {
    const operation = this.#trial.result.operations[name];
    if (operation?.outcome.kind !== 'status') return false;
    const done = this.#work(operation);
    const usual = this.#reference.usual(name);
    const isExtra = ({ signature }: RecordedWrite): boolean =>
      usual.every(({ writes }) => count(done, signature) > count(writes, signature));
    return (
      done.some(isExtra) &&
      announcesSkip(this.#reference, this.#trial.result, operation, usual) === 'yes'
    );
  }

  /** Whether the operation failed, or left out a part of its work and did not report success. */
  stoppedEarly(name: InstanceName): boolean {
    const operation = this.#trial.result.operations[name];
    if (operation === undefined) return false;
    if (this.hasFailed(name)) return true;
    return !this.isComplete(name) && this.#withheldSuccess(name, operation) === 'yes';
  }

  /**
   * Whether the operation failed before its end, and wrote only to a server whose data is not read. Those writes may
   * have left nothing, as a note that it has deleted again does.
   */
  failedUnseen(name: InstanceName): boolean {
    const { compared } = this.#reference.baseline;
    const isUnseen = ({ channel, objects }: RecordedWrite): boolean =>
      objects === undefined && compared[channel] === undefined;
    const operation = this.#trial.result.operations[name];
    if (operation === undefined || this.#hasLostStamp(operation)) return false;
    return this.hasFailed(name) && !this.isComplete(name) && this.#work(operation).every(isUnseen);
  }

  /** The writes that are not part of the work: those of the start-up, and those of times and random values. */
  sideWrites(name: InstanceName): readonly RecordedWrite[] {
    const operation = this.#trial.result.operations[name];
    if (operation === undefined) return [];
    const atStartup = operation.writes.filter(({ role }) => role === 'start-up');
    return [...atStartup, ...this.#kinds.of(operation, 'stamp')];
  }

  /** Whether these writes left the same data as in a serial run of both operations. */
  tookEffect(writes: readonly RecordedWrite[]): boolean {
    const { result, oneProcess } = this.#trial;
    const written = writtenBy(writes);
    const covers: Covers = (table, column) => written(table, column) && this.#covers(table, column);
    return writes.length === 0 || this.#reference.hasData(result, ['AB', 'BA'], covers, oneProcess);
  }

  /** Whether the operation wrote nothing but times and random values, and did not report success. */
  gaveUp(name: InstanceName): Proof {
    const operation = this.#trial.result.operations[name];
    if (operation === undefined) return 'yes';
    const effects = this.#work(operation).map(({ effect }) => effect);
    if (effects.includes('wrote') || this.#hasLostStamp(operation)) return 'no';
    const told = this.hasFailed(name) ? 'yes' : this.#withheldSuccess(name, operation);
    return told === 'yes' && effects.length > 0 ? 'maybe' : told;
  }

  /** A random value that another write has replaced, such as an item of a list, is a lost update. */
  #hasLostStamp(operation: OperationRecord): boolean {
    return !this.tookEffect(this.#kinds.of(operation, 'stamp'));
  }

  #withheldSuccess(name: InstanceName, operation: OperationRecord): Proof {
    if (operation.outcome.kind !== 'status') return 'yes';
    if (!this.#covers({ channel: '', name: responseName })) return 'yes';
    if (!this.writes(name)) return 'no';
    const isQueued = this.#reference.alone(name).every((alone) => {
      const work = this.#work(alone).filter((one) => one.afterAnswer || one.role !== 'before-lock');
      return work.length > 0 && work.every(({ afterAnswer }) => afterAnswer);
    });
    if (isQueued) return 'yes';
    const worked = this.#reference
      .usual(name)
      .filter(
        (one) => this.#work(one).some(({ role }) => role !== 'before-lock') || one.position === 0,
      );
    return announcesSkip(this.#reference, this.#trial.result, operation, worked);
  }

  #work(operation: OperationRecord | undefined): readonly RecordedWrite[] {
    return operation === undefined ? [] : this.#kinds.of(operation, 'work');
  }
}

function count(writes: readonly RecordedWrite[], signature: string): number {
  return writes.reduce((sum, one) => sum + (one.signature === signature ? one.count : 0), 0);
}

/**
 * Whether the caller of an instance would run it again, and that run cannot repair a lost update. The user's own
 * invariants may read anything. So a write to ignored data is excused only if the instance failed, left out work that
 * is compared, and the violated invariants do not name that data.
 */
export function mayRunAgain(reference: Reference, trial: JudgedTrial, name: InstanceName): Proof {
  const ignoring = (patterns: readonly string[], kind: WriteKind): Participation => {
    const covers = notIgnored([...patterns, ...patterns.map(maskName)]);
    const kinds = new WriteKinds(reference, trial.result, covers, kind);
    return new Participation(reference, trial, kind === 'work' ? () => true : covers, kinds);
  };
  const ignored = reference.baseline.serial.flatMap(({ ignore }) => ignore);
  const whole = ignoring(ignored, 'work');
  const seen = whole.gaveUp(name);
  const proof = seen === 'no' && whole.failedUnseen(name) ? 'maybe' : seen;
  const { unnamed } = trial.result;
  if (proof === 'yes' || unnamed === undefined) return proof;
  const compared = ignoring(ignored, 'nothing');
  if (!compared.hasFailed(name) || !compared.writes(name)) return proof;
  const guessed = reference.baseline.serial.flatMap(guessedNames);
  const listed = unnamed.ignore.filter((one) => !guessed.includes(one));
  if (unnamed.isUnread && ignoring(listed, 'nothing').gaveUp(name) === 'yes') return 'yes';
  return ignoring(unnamed.ignore, 'nothing').gaveUp(name) === 'no' ? proof : 'maybe';
}
