/** The backend of PostgreSQL and MySQL: session locks and lease tables of one database. */
import { known, unknown, valueOf } from '../../../domain/known.ts';
import type { FenceRecord } from '../../../domain/lock/fence.ts';
import type { RenewalSample } from '../../../domain/lock/lease.ts';
import type { LockDetail, LockRef, LockSnapshot } from '../../../domain/lock/lock.ts';
import type {
  Preflight,
  PreviewOptions,
  ReleaseOptions,
  ReleasePreview,
  ReleaseResult,
} from '../../../domain/lock/release.ts';
import type { Ability, ServerInfo } from '../../../domain/lock/server-info.ts';
import { displayTarget, type Target } from '../../../domain/target.ts';
import { parseText, stringToText, type Text } from '../../../domain/text.ts';
import type {
  Backend,
  BackendOptions,
  Listing,
  ListTally,
  LockHistory,
  LockQuery,
} from '../../../locks/backend.ts';
import {
  selectConventions,
  type ConventionSet,
} from '../../../locks/conventions/convention-set.ts';
import { refusedRelease } from '../../../locks/release-results.ts';
import { flatten } from '../../../locks/streams.ts';
import { SqlConnection } from '../client/connection.ts';
import { blockerConvention, builtInConventions, sessionLockId } from '../conventions/built-in.ts';
import type { SqlConvention } from '../conventions/lease-table.ts';
import { serverView, type SqlContext } from './context.ts';
import type { Dialect } from './dialect.ts';
import { GrantIdentity } from './grant.ts';
import { hashedNames } from './hashed-names.ts';
import { inspectLock } from './inspect.ts';
import { listPages } from './list.ts';
import { noHold, previewRelease } from './preview.ts';
import { endSession, preflightRow, releaseRow } from './release.ts';
import { noLease, sampleRow } from './sample.ts';
import { everyTable, findTables, type Catalogue, type LeaseTable } from './tables.ts';

/** How long `watch` takes to notice a new lease table. */
const catalogueTtlMs = 30_000;

const noHistory = {
  reason: 'the database stores only the current holder, not past ones',
  remedy: 'record changes with `fencepost watch --record FILE`',
};
const noGrant = { reason: 'the lock has no holder to release' };

export class SqlBackend implements Backend {
  readonly kind: string;
  readonly display: string;
  readonly columns = {
    NAME: "The key of a session lock, blocker:ID for a blocking session, the name columns of a row, or a migration table's name.",
    OWNER: 'The ID of the session, or the owner column.',
    STATE: 'NO-TTL: the row stays held until someone changes it. UNKNOWN: see its note.',
    TTL: "The time until the expiry column, by the database's clock, or `session`.",
    HELD: 'The time since the acquired column. For a session, the time for which it has been idle.',
    WAITERS: 'Sessions that are blocked on the lock. Clients that poll are not visible.',
    FENCE: 'The fence column.',
  };
  readonly follow = { unsupported: 'the database does not announce changes of locks' };
  readonly cleaning = {
    can: false,
    reason: 'a database lock leaves no queue entries behind',
  } as const;
  readonly #dialect: Dialect;
  readonly #connection: SqlConnection;
  readonly #conventions: ConventionSet<SqlConvention>;
  #catalogue: (Catalogue & { readonly readAtMs: number }) | undefined;
  #latest: SqlContext | undefined;

  constructor(dialect: Dialect, target: Target, options: BackendOptions) {
    this.kind = target.kind;
    this.display = displayTarget(target);
    this.#dialect = dialect;
    this.#connection = new SqlConnection(dialect.driver, target, options);
    this.#conventions = selectConventions(builtInConventions(dialect.system), options);
  }

  /** Reads the server's role and, if they are out of date, the lease tables. */
  async openContext(signal: AbortSignal): Promise<SqlContext> {
    const [dialect, connection] = [this.#dialect, this.#connection];
    const database = await dialect.describe(connection, signal);
    const reader = { connection, database, signal };
    if (
      this.#catalogue === undefined ||
      performance.now() - this.#catalogue.readAtMs > catalogueTtlMs
    ) {
      this.#catalogue = {
        ...(await findTables(dialect, reader, this.#conventions)),
        readAtMs: performance.now(),
      };
    }
    this.#latest = {
      ...reader,
      dialect,
      catalogue: this.#catalogue,
      clusterId: database.clusterId,
      server: serverView(connection, database),
      readsSessions: this.#conventions.all.some(({ id }) => id === sessionLockId),
      readsBlockers: this.#conventions.builtIn.some(({ id }) => id === blockerConvention.id),
    };
    return this.#latest;
  }

  async probe(signal: AbortSignal): Promise<ServerInfo> {
    const database = await this.#dialect.describe(this.#connection, signal);
    const server = serverView(this.#connection, database);
    const yes: Ability = { can: true };
    const writable: Ability = database.readOnly
      ? { can: false, reason: 'the server is read-only', remedy: 'use the URL of the primary' }
      : yes;
    return {
      server,
      writable,
      version: known(stringToText(database.version)),
      topology: server.role,
      clusterId: known(stringToText(database.clusterId)),
      healthy: known(yes),
      clockOffsetMs: known(Math.round(database.clockMs - Date.now())),
      // Privileges differ by table and by session. `preflight` checks them for one lock.
      capabilities: {
        release: writable,
        endSession: writable,
        hold: noHold,
        history: { can: false, ...noHistory },
        clients: yes,
        waiters: yes,
      },
    };
  }

  list(query: LockQuery, signal: AbortSignal): Listing {
    const tally: ListTally = { read: 0, others: 0, hidden: 0, holes: [] };
    return { tally, locks: flatten(listPages(() => this.openContext(signal), query, tally)) };
  }

  async inspect(ref: LockRef, signal: AbortSignal): Promise<LockDetail | undefined> {
    if (ref.convention !== undefined) this.#conventions.byId(ref.convention);
    return inspectLock(await this.openContext(signal), ref);
  }

  async locate(name: Text, signal: AbortSignal): Promise<string | undefined> {
    const context = await this.#contextOfRead(signal);
    for (const { prefix, name: key, convention } of everyTable(context.catalogue)) {
      for (const stored of hashedNames(convention.id, name)) {
        const lock = await inspectLock(context, { name: parseText(prefix + stored), key });
        if (lock !== undefined)
          return `${convention.title.replace(/ JDBC.*/, '')} stores this lock under a hash of its name: use "${lock.ref.name}"`;
      }
    }
    return undefined;
  }

  history(ref: LockRef, signal: AbortSignal): LockHistory {
    return {
      records: this.#currentGrants(ref, signal),
      completeness: () => unknown(noHistory.reason, noHistory.remedy),
    };
  }

  async *#currentGrants(ref: LockRef, signal: AbortSignal): AsyncIterable<FenceRecord> {
    const lock = await this.inspect(ref, signal);
    if (lock === undefined) return;
    const owners = valueOf(lock.holders)?.map(({ owner }) => known(owner)) ?? [
      unknown("the lock's row does not store its owner"),
    ];
    for (const owner of owners) {
      yield {
        owner,
        fence: lock.fence,
        grantedAt: unknown(noHistory.reason),
        ended:
          lock.state === 'unknown'
            ? { how: 'unknown', reason: 'the lock may be free' }
            : { how: 'holding' },
        source: 'current grant',
      };
    }
  }

  async sample(
    seen: LockSnapshot,
    forMs: number | 'auto',
    signal: AbortSignal,
    onProgress?: (elapsedMs: number, totalMs: number) => void,
  ): Promise<RenewalSample> {
    const [grant, table] = [GrantIdentity.of(seen), this.#tableOf(seen)];
    if (grant === undefined || 'session' in grant || table === undefined) return noLease;
    return sampleRow(await this.#contextOfRead(signal), { seen, table, grant }, forMs, onProgress);
  }

  preview(seen: LockSnapshot, how: PreviewOptions): ReleasePreview {
    return previewRelease(seen, how, this.#tableOf(seen));
  }

  async preflight(
    seen: LockSnapshot,
    _how: PreviewOptions,
    signal: AbortSignal,
  ): Promise<Preflight> {
    const context = await this.#contextOfRead(signal);
    const [grant, table] = [GrantIdentity.of(seen), this.#tableOf(seen)];
    if (grant !== undefined && 'session' in grant)
      return this.#dialect.sessions.mayEnd(context, grant.session);
    return grant && table ? preflightRow(context, table, grant) : { result: 'denied', ...noGrant };
  }

  async release(
    seen: LockSnapshot,
    how: ReleaseOptions,
    signal: AbortSignal,
  ): Promise<ReleaseResult> {
    const context = await this.#contextOfRead(signal);
    const { possible } = this.preview(seen, how);
    if (!possible.can) return refusedRelease(possible.reason, possible.remedy);
    const [grant, table] = [GrantIdentity.of(seen), this.#tableOf(seen)];
    if (grant !== undefined && 'session' in grant)
      return endSession(context, seen, grant, how.timeoutMs);
    return grant && table
      ? releaseRow(context, seen, table, grant)
      : refusedRelease(noGrant.reason);
  }

  close(): Promise<void> {
    this.#connection.close();
    return Promise.resolve();
  }

  /** The context in which the lock was read. */
  async #contextOfRead(signal: AbortSignal): Promise<SqlContext> {
    return { ...(this.#latest ?? (await this.openContext(signal))), signal };
  }

  #tableOf(seen: LockSnapshot): LeaseTable | undefined {
    const grant = GrantIdentity.of(seen);
    const tableName = grant !== undefined && 'row' in grant ? grant.table : seen.ref.name;
    return (this.#catalogue === undefined ? [] : everyTable(this.#catalogue)).find(
      ({ name, convention }) => name === tableName && convention.id === seen.recognition.convention,
    );
  }
}
