/** What an audit reads of a database. */
import type { CommonFacts } from '../../../locks/audit/check.ts';
import type { Known } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { SqlContext } from '../backend/context.ts';
import type { LeaseTable } from '../backend/tables.ts';

export interface TableFacts {
  readonly table: LeaseTable;
  readonly held: Known<readonly LockSnapshot[]>;
}

/** The facts that each database reads in its own way. */
export interface ServerSettings extends Pick<CommonFacts, 'account' | 'mayWrite'> {
  /** The timeouts that end a dead client's session, by name. Zero: disabled. */
  readonly timeoutsMs: Known<Readonly<Record<string, number>>>;
  readonly replication: Known<'none' | 'synchronous' | 'asynchronous'>;
  /** How long the oldest waiter has held back vacuum. PostgreSQL only. */
  readonly oldestWaiterMs?: Known<number>;
}

export type ReadSettings = (context: SqlContext) => Promise<ServerSettings>;

export interface SqlFacts extends CommonFacts, ServerSettings {
  readonly tables: Known<readonly TableFacts[]>;
  readonly pooled: boolean;
}
