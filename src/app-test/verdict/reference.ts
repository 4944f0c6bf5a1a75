/** The serial runs of a test, with what they show about the values that the program generates. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import {
  isSurelyLock,
  type BaselineRecord,
  type OperationRecord,
  type RunResult,
  type SerialOrder,
  type SerialRun,
  type TableChange,
} from '../record/result.ts';
import { compareTables, isEqual, type TableComparison } from './comparison.ts';
import {
  callersOf,
  idOf,
  isResponse,
  notIgnored,
  tablesOf,
  withCommonAfter,
  type Covers,
  type RunTables,
  type TableName,
} from './tables.ts';
import { Variation } from './variation.ts';

export class Reference {
  readonly baseline: BaselineRecord;
  readonly variation = new Variation();
  /** Each repeated run, paired with the first run of the same order. */
  readonly repeats: readonly (readonly [SerialRun, SerialRun])[];
  readonly #locks: ReadonlySet<string>;
  readonly #seesWork = new Map<string, boolean>();

  constructor(baseline: BaselineRecord) {
    this.baseline = baseline;
    const tables = baseline.runs.flatMap(({ changes = [] }) => changes);
    this.#locks = new Set(tables.filter(({ isLock }) => isLock).map(idOf));
    this.repeats = baseline.runs.flatMap((run) => {
      const [first] = this.#alike(run.order, run.oneProcess);
      const isPair = first !== run && first?.changes !== undefined && run.changes !== undefined;
      return isPair ? [[run, first] as const] : [];
    });
    const beside = (own: SerialRun, other: SerialRun): RunTables =>
      tablesOf(own, withCommonAfter(callersOf(own), callersOf(other)));
    const pairs = this.repeats.map(([a, b]) => [beside(a, b), beside(b, a)] as const);
    for (const [run, first] of pairs) this.variation.learn(run, first);
    for (const [run, first] of pairs) this.#maskWhatDiffers(run, first);
  }

  /** The runs in this order with which another run can be compared. */
  runsOf(order: SerialOrder, oneProcess = false): readonly SerialRun[] {
    const shared = oneProcess ? this.#alike(order, true) : [];
    const own = shared.length > 0 ? shared : this.#alike(order);
    const prefer = (runs: typeof own, test: (run: SerialRun) => unknown): typeof own =>
      runs.some(test) ? runs.filter(test) : runs;
    const ended = prefer(own, (run) => callersOf(run).some((one) => one?.after));
    return prefer(ended, (run) => run.advanced);
  }

  /** The record of an operation in each serial run, with the number of operations that ran before it. */
  usual(name: InstanceName): readonly (OperationRecord & { readonly position: number })[] {
    return this.baseline.runs.flatMap((run) =>
      callersOf(run).flatMap((operation, position) =>
        operation !== undefined && (this.baseline.symmetric || run.order[position] === name)
          ? { ...operation, position }
          : [],
      ),
    );
  }

  alone(name: InstanceName): readonly OperationRecord[] {
    return this.usual(name).filter(({ position }) => position === 0);
  }

  isLock(table: TableName & { readonly isLock?: boolean | undefined }): boolean {
    return table.isLock === true || this.#locks.has(idOf(table));
  }

  /** One run may lack the mark that another has. */
  isSurelyLock(table: TableChange): boolean {
    return isSurelyLock({ ...table, isLock: this.isLock(table) });
  }

  /** @param lockKeys the keys of the lock that are compared like data */
  compare(
    serial: RunTables,
    actual: RunTables,
    covers: Covers,
    lockKeys: readonly TableName[] = [],
  ): TableComparison {
    const ids = new Set(lockKeys.map(idOf));
    const isData = (table: TableName): boolean => !this.isLock(table) || ids.has(idOf(table));
    const isCompared: Covers = (table, column) =>
      isData(table) && !this.variation.isMasked(table, column) && covers(table, column);
    return compareTables(serial, actual, this.variation, isCompared);
  }

  /** Whether a run in one of these orders has left the same data. */
  hasData(
    result: RunResult,
    orders: readonly SerialOrder[],
    covers: Covers,
    oneProcess = false,
  ): boolean {
    const isData: Covers = (table, column) => !isResponse(table) && covers(table, column);
    return orders
      .flatMap((order) => this.runsOf(order, oneProcess))
      .some((run) => isEqual(this.compare(tablesOf(run), tablesOf(result), isData)));
  }

  /** Whether a serial run changes anything that is not ignored. */
  seesWork(ignore: readonly string[]): boolean {
    return getOrInsert(this.#seesWork, JSON.stringify(ignore), () =>
      this.changesAny(notIgnored(ignore)),
    );
  }

  changesAny(covers: Covers): boolean {
    const [initial] = this.runsOf('');
    if (initial === undefined) return false;
    return (['A', 'B', 'AB', 'BA'] as const).some(
      (order) => this.runsOf(order).length > 0 && !this.hasData(initial, [order], covers),
    );
  }

  hasOrder(run: SerialRun, order: SerialOrder): boolean {
    return this.baseline.symmetric ? run.order.length === order.length : run.order === order;
  }

  #alike(order: SerialOrder, oneProcess = false): readonly SerialRun[] {
    return this.baseline.runs.filter(
      (run) => (run.oneProcess ?? false) === oneProcess && this.hasOrder(run, order),
    );
  }

  /**
   * Two runs in one order must be equal. If renaming does not make them so, this masks the differing columns,
   * and then whole tables.
   */
  #maskWhatDiffers(run: RunTables, other: RunTables): void {
    const { masked, columns } = this.variation;
    for (;;) {
      const ids = new Set(
        this.compare(run, other, () => true).rows.map(({ table }) => idOf(table)),
      );
      if (ids.size === 0) return;
      for (const id of ids) {
        const open = [...columns].filter((one) => one.startsWith(`${id}.`) && !masked.has(one));
        for (const name of open.length > 0 ? open : [id]) masked.add(name);
      }
    }
  }
}
