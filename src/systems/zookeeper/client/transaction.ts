/** Builds transactions for node-zookeeper-client, whose own builder turns version 0 into "any". */

export type TransactionOperation =
  | { readonly kind: 'createSequential'; readonly path: string }
  | { readonly kind: 'delete'; readonly path: string; readonly version?: number }
  | {
      readonly kind: 'setData';
      readonly path: string;
      readonly data: Buffer;
      readonly version: number;
    };

export interface RawTransaction<Stat> {
  readonly ops: object[];
  create(path: string, mode: number): unknown;
  commit(callback: (error: unknown, results: readonly { readonly stat?: Stat }[]) => void): void;
}

const persistentSequential = 2;
const deleteOpcode = 2;
const anyVersion = -1;
const setDataOpcode = 5;

export function addOperation(
  transaction: RawTransaction<unknown>,
  operation: TransactionOperation,
): void {
  const { path } = operation;
  if (operation.kind === 'setData') {
    transaction.ops.push({
      type: setDataOpcode,
      path,
      data: operation.data,
      version: operation.version,
    });
  } else if (operation.kind === 'delete') {
    transaction.ops.push({ type: deleteOpcode, path, version: operation.version ?? anyVersion });
  } else {
    transaction.create(path, persistentSequential);
  }
}
