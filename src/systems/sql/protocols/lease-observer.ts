/** Reads the lease table from the outside, and frees a row by hand as an operator would. */
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { bytesToText, textToBytes } from '../../../base/domain/text.ts';
import type {
  LockObserver,
  ObservedEnd,
  ObservedGrant,
  ObservedState,
  ProtocolContext,
  ServerShown,
  Surroundings,
} from '../../../chaos/protocol/protocol.ts';
import { ResourceLeaseTable, read, type ResourceLeaseRow } from './lease-connection.ts';

/** What an operator does who frees a job by hand. */
export async function removeRow(
  context: Omit<ProtocolContext, 'mutation'>,
  lock: string,
  owner: OwnerToken,
): Promise<ServerShown | undefined> {
  const table = new ResourceLeaseTable(context);
  try {
    const removed = await read(table.request('remove', { name: lock, owner }));
    if (removed.length === 0) return undefined;
    const left = await read(table.request('look', { name: lock }));
    return {
      fact: `UPDATE changed ${removed.length} row, and ${left.length} are held then`,
      proves: 'the lease was taken from its owner before it expired',
      holds: left.length === 0,
    };
  } finally {
    table.close();
  }
}

export class LeaseObserver implements LockObserver {
  readonly #table: ResourceLeaseTable;

  constructor(context: Omit<ProtocolContext, 'mutation'>) {
    this.#table = new ResourceLeaseTable(context);
  }

  async serverTimeMs(): Promise<number> {
    const [row] = await read(this.#table.request('time', { name: '' }));
    return Number(row?.['now_ms']);
  }

  async state(lock: string): Promise<ObservedState> {
    const [row] = await read(this.#table.request('look', { name: lock }));
    if (row === undefined) return { kind: 'absent' };
    const ttl = row['ttl_ms'] ?? undefined;
    return {
      kind: 'held',
      owner: ownerOf(row),
      fence: BigInt(row['fence'] ?? 0),
      ttlMs: ttl === undefined ? undefined : Number(ttl),
      record: lock,
    };
  }

  async grants(lock: string): Promise<readonly ObservedGrant[]> {
    const rows = await read(this.#table.request('grants', { name: lock }));
    return rows.map((row) => ({
      owner: ownerOf(row),
      fence: BigInt(row['fence'] ?? 0),
      order: BigInt(row['seq'] ?? 0),
    }));
  }

  async end(lock: string, owner: OwnerToken): Promise<ObservedEnd> {
    const rows = await read(this.#table.request('grants', { name: lock }));
    const row = rows.find((one) => one['owner'] === owner);
    const order = row === undefined ? undefined : BigInt(row['seq'] ?? 0);
    return { owner, order, ...endOf(row) };
  }

  clientAddresses(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  /** The database is the run's own, or a schema of its own: nobody else is to be counted. */
  surroundings(): Promise<Surroundings> {
    return Promise.resolve({ clients: undefined, records: undefined });
  }

  async cleanUp(prefix: string): Promise<void> {
    await read(this.#table.request('clean', { name: prefix }));
  }

  close(): Promise<void> {
    this.#table.close();
    return Promise.resolve();
  }
}

/** Tokens are kept in their escaped form; what somebody else wrote there becomes safe by it. */
function ownerOf(row: ResourceLeaseRow): OwnerToken {
  return bytesToText(textToBytes(row['owner'] ?? ''));
}

function endOf(row: ResourceLeaseRow | undefined): Pick<ObservedEnd, 'cause' | 'witness'> {
  if (row === undefined) return { cause: 'unknown', witness: 'the table has no such grant' };
  if (row['ended'] === 'released') return { cause: 'released', witness: 'released by its owner' };
  if (row['ended'] === 'removed') {
    return { cause: 'removed-early', witness: 'ended by a client other than its owner' };
  }
  const ttl = row['ttl_ms'] ?? undefined;
  if (ttl !== undefined && Number(ttl) <= 0) {
    const witness = `lease_until had passed ${-Number(ttl)} ms ago by the database's clock`;
    return { cause: 'expired', witness };
  }
  return { cause: 'removed-early', witness: 'another worker acquired it before its lease expired' };
}
