/** The `serial` invariant: one serial order must give the same data, outside effects and outcomes. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import {
  instancesOf,
  type OperationRecord,
  type SerialOrder,
  type SerialRule,
  type SerialRun,
} from '../record/result.ts';
import { isEqual, type TableComparison } from './comparison.ts';
import { codeText, isError, type Proof } from './outcomes.ts';
import { type JudgedTrial, Participation } from './participation.ts';
import type { Reference } from './reference.ts';
import {
  callersOf,
  endedColumn,
  idOf,
  isResponse,
  notIgnored,
  responseName,
  tablesOf,
  withCommonAfter,
  type Covers,
  type TableName,
} from './tables.ts';
import { WriteKinds, writtenBy } from './writes.ts';

export interface SerialTrial extends JudgedTrial {
  /** fencepost did something that can make a correct operation fail after its work. */
  readonly hasFault: boolean;
  /**
   * The instances that worked after their lease had ended. Many clients then throw at the release, which undoes
   * nothing.
   */
  readonly stale?: readonly InstanceName[];
  /** What is not compared: keys whose TTL ran out. */
  readonly leftOut?: readonly TableName[];
  /** The keys that are only guessed to belong to the lock. */
  readonly lockKeys: readonly TableName[];
  /** Further serial runs that the trial may equal. */
  readonly spacedRuns?: readonly SerialRun[];
}

/** The comparison of a trial with one serial run. */
export interface OrderComparison extends TableComparison {
  readonly order: SerialOrder;
  /** The exit codes and statuses that differ. */
  readonly codes: readonly {
    readonly name: InstanceName;
    readonly serial: string;
    readonly actual: string;
  }[];
  /** Why a match with this serial run would not decide the trial. */
  readonly doubt?: 'failed-after-work' | 'unknown-effect' | 'unnoticed' | undefined;
}

export type SerialVerdict =
  | { readonly result: 'held' }
  | {
      readonly result: 'only-bodies' | 'undecided' | 'violated';
      readonly closest: OrderComparison;
    };

const orders = ['AB', 'BA', 'A', 'B', ''] as const;

export function judgeSerial(check: SerialCheck): SerialVerdict {
  const { rule } = check;
  // Most trials equal a run of both operations, and then need no other comparison.
  if (check.equalsRunOfBoth()) return { result: 'held' };
  const strict = check.compareAll(true);
  const closest = closestOf(strict);
  if (closest === undefined) throw new Error('a test with a serial invariant has serial runs');
  const equal = strict.filter(settles);
  const [first] = equal;
  if (first !== undefined) {
    const assumesSkip = equal.every(({ order }) => omitsUnawareJob(order, check));
    return assumesSkip && check.comparesCodes
      ? { result: 'undecided', closest: { ...first, doubt: 'unnoticed' } }
      : { result: 'held' };
  }
  const lenient = rule.bodies ? strict : check.compareAll(false);
  const sufficient = lenient.findIndex(settles);
  if (sufficient !== -1) return { result: 'only-bodies', closest: strict[sufficient] ?? closest };
  const open = lenient.find(({ rows, codes }) => rows.length + codes.length === 0);
  if (open !== undefined) return { result: 'undecided', closest: open };
  return { result: 'violated', closest: closestOf(lenient) ?? closest };
}

/** The comparison to report. An order that leaves out an operation which may have done its work comes last. */
export function closestOf(all: readonly OrderComparison[]): OrderComparison | undefined {
  const isUnproven = ({ doubt }: OrderComparison): number => Number(doubt === 'unknown-effect');
  return all.toSorted((a, b) => isUnproven(a) - isUnproven(b) || distance(a) - distance(b))[0];
}

function absentFrom(order: SerialOrder): readonly InstanceName[] {
  return (['A', 'B'] as const).filter((name) => !order.includes(name));
}

/**
 * Whether the order leaves out a job that exited 0 after its usual requests. Such a job may not have noticed the
 * conflict.
 */
function omitsUnawareJob(order: SerialOrder, { trial, reference }: SerialCheck): boolean {
  return absentFrom(order).some((name) => {
    const { outcome, refusedLock, path } = trial.result.operations[name] ?? {};
    const isSuccess = outcome?.kind === 'exit' && outcome.code === 0;
    const isUsual = reference.alone(name).some((alone) => alone.path === path);
    return isSuccess && isUsual && refusedLock === false && !trial.hasFault;
  });
}

function settles(one: OrderComparison): boolean {
  return isEqual(one) && one.codes.length === 0 && one.doubt === undefined;
}

function distance({ rows, codes, byReference }: OrderComparison): number {
  return (byReference === true ? 1 : rows.length) + codes.length;
}

/** Compares one trial with the serial runs, under one rule. */
export class SerialCheck {
  readonly rule: SerialRule;
  readonly trial: SerialTrial;
  readonly reference: Reference;
  readonly participation: Participation;
  readonly #covers: Covers;

  constructor(rule: SerialRule, trial: SerialTrial, reference: Reference) {
    this.rule = rule;
    this.trial = trial;
    this.reference = reference;
    const [isInRule, leftOut] = [notIgnored(rule.ignore), new Set(trial.leftOut?.map(idOf))];
    this.#covers = (table, column) => isInRule(table, column) && !leftOut.has(idOf(table));
    // A write to data that the rule ignores does not count as work.
    const kinds = new WriteKinds(reference, trial.result, this.#covers, 'nothing');
    this.participation = new Participation(reference, trial, this.#covers, kinds);
  }

  get seesWork(): boolean {
    return this.reference.changesAny(this.#covers);
  }

  equalsRunOfBoth(): boolean {
    return (['BA', 'AB'] as const).some((order) => this.compare(order, true).some(settles));
  }

  /** @param bodies compares the bodies of operations that write, too */
  compareAll(bodies: boolean): readonly OrderComparison[] {
    const excuses = { A: this.#mayBeLeftOut('A'), B: this.#mayBeLeftOut('B') };
    return orders.flatMap((order) => {
      const absent = absentFrom(order);
      if (absent.some((name) => excuses[name] === 'no')) return [];
      const unproven = absent.find((name) => excuses[name] === 'maybe');
      return this.compare(order, bodies, unproven);
    });
  }

  /** @param unproven an operation that the order leaves out, although it may have done its work */
  compare(
    order: SerialOrder,
    bodies: boolean,
    unproven?: InstanceName,
  ): readonly OrderComparison[] {
    const { oneProcess, spacedRuns = [] } = this.trial;
    const spaced = spacedRuns.filter((run) => this.reference.hasOrder(run, order));
    return [...this.reference.runsOf(order, oneProcess), ...spaced].map((run) => ({
      order,
      ...this.#compareData(order, run, bodies),
      codes: this.#codeDifferences(order, run),
      doubt: this.#doubtAbout(unproven, order, run),
    }));
  }

  #mayBeLeftOut(name: InstanceName): Proof {
    const { participation } = this;
    if (!participation.hasFailed(name)) {
      const proof = participation.gaveUp(name);
      return proof === 'no' && participation.mayHaveUndone(name) ? 'maybe' : proof;
    }
    // The operation committed its work, but reported a failure. Only its caller knows whether that is harmless.
    const { result, oneProcess } = this.trial;
    const isLost =
      participation.isComplete(name) &&
      !this.reference.hasData(result, ['AB', 'BA'], this.#covers, oneProcess);
    if (!isLost) return 'yes';
    return this.trial.stale?.includes(name) === true ? 'no' : 'maybe';
  }

  #doubtAbout(
    unproven: InstanceName | undefined,
    order: SerialOrder,
    run: SerialRun,
  ): OrderComparison['doubt'] {
    if (unproven !== undefined)
      return this.participation.hasFailed(unproven) ? 'failed-after-work' : 'unknown-effect';
    const failedLate = instancesOf(order).some(
      (name, position) =>
        this.#isExempt(name, callersOf(run)[position]) && this.participation.isComplete(name),
    );
    return failedLate && !this.trial.hasFault && this.comparesCodes
      ? 'failed-after-work'
      : undefined;
  }

  get comparesCodes(): boolean {
    return this.#covers({ channel: '', name: responseName });
  }

  /**
   * After an error that the serial run lacks, it is unknown whether the work was done. `no-errors` reports that
   * error.
   */
  #isExempt(name: InstanceName, usual: OperationRecord | undefined): boolean {
    const { outcome } = this.trial.result.operations[name] ?? {};
    if (outcome === undefined || usual === undefined) return true;
    return isError(outcome) && codeText(outcome) !== codeText(usual.outcome);
  }

  #codeDifferences(order: SerialOrder, run: SerialRun): OrderComparison['codes'] {
    return instancesOf(this.comparesCodes ? order : '').flatMap((name, position) => {
      const [usual, own] = [callersOf(run)[position], this.trial.result.operations[name]];
      if (usual === undefined || own === undefined || this.#isExempt(name, usual)) return [];
      const [serial, actual] = [codeText(usual.outcome), codeText(own.outcome)];
      return serial === actual || own.outcome.kind === 'none' ? [] : { name, serial, actual };
    });
  }

  #compareData(order: SerialOrder, run: SerialRun, bodies: boolean): TableComparison {
    const { result, lockKeys } = this.trial;
    const shown = (operations: readonly (OperationRecord | undefined)[]) =>
      instancesOf(order).map((name, position) => {
        const operation = operations[position];
        if (operation === undefined || this.#isExempt(name, callersOf(run)[position]))
          return undefined;
        const hasBody = bodies || !this.participation.writes(name);
        return hasBody ? operation : { ...operation, outcome: { ...operation.outcome, body: [] } };
      });
    const [usual, own] = [
      shown(callersOf(run)),
      shown(instancesOf(order).map((name) => result.operations[name])),
    ];
    const serial = tablesOf(run, withCommonAfter(usual, own));
    const actual = tablesOf(result, withCommonAfter(own, usual));
    // The task of an operation that took no part may have been marked as failed.
    const mayHaveFailed = order.length < 2 && (this.trial.stale ?? []).length === 0;
    const covers: Covers = (table, column) =>
      this.#covers(table, column) && !(mayHaveFailed && column === endedColumn);
    const whole = this.reference.compare(serial, actual, covers, lockKeys);
    const side = absentFrom(order).flatMap((name) => this.participation.sideWrites(name));
    if (isEqual(whole) || side.length === 0 || !this.participation.tookEffect(side)) return whole;
    const isSide = writtenBy(side);
    const rest: Covers = (table, column) =>
      covers(table, column) &&
      (column === undefined || isResponse(table) || !isSide(table, column));
    return this.reference.compare(serial, actual, rest, lockKeys);
  }
}
