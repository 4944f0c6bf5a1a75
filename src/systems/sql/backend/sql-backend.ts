/** The backend of PostgreSQL and MySQL: session locks and lease tables of one database. */
import { expectedError, PermissionError } from '../../../base/domain/errors.ts';
import { known, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import type { ReleaseEffect } from '../../../locks/model/effect.ts';
import type { FenceRecord } from '../../../locks/model/fence.ts';
import type { RenewalSample } from '../../../locks/model/lease.ts';
import type { LockDetail, LockRef, LockSnapshot } from '../../../locks/model/lock.ts';
import type {
  Preflight,
  PreviewOptions,
  ReleaseOptions,
  ReleasePreview,
  ReleaseResult,
} from '../../../locks/model/release.ts';
import { claimConvention } from '../../../locks/model/row.ts';
import type { Ability, ServerInfo } from '../../../locks/model/server-info.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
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
import type { Restoration } from '../../../locks/restoration.ts';
import { flatten } from '../../../locks/streams.ts';
import { renewalFractionsOf } from '../../../locks/conventions/renewal.ts';
import { SqlConnection } from '../client/connection.ts';
import { blockerConvention, builtInConventions, sessionLockId } from '../conventions/built-in.ts';
import type { SqlConvention } from '../conventions/lease-table.ts';
import { inspectClaim } from './claims/find.ts';
import { planRowChange, type DescribedRow, type RowChange } from './claims/row-change.ts';
import { rowViewOf } from './claims/row-view.ts';
import { serverView, type SqlContext } from './context.ts';
import type { Dialect } from './dialect.ts';
import { changeEffects, conventionEffects } from './effects/release-effects.ts';
import { GrantIdentity } from './grant.ts';
import { hashedNames } from './hashed-names.ts';
import { inspectLock } from './inspect.ts';
import { listPages } from './list.ts';
import { noHold, previewRelease } from './preview.ts';
import { endSession, preflightRow, releaseRow, rereadRow, type RowRelease } from './release.ts';
import { sqlSampler } from './requests/request-sampler.ts';
import { rowPlaceOf } from './requests/statement-log.ts';
import { rowRestoration, rowUndoProblem } from './row-restoration.ts';
import { releaseStatement } from './row-statements.ts';
import { noLease, sampleClaim, sampleRow } from './sample.ts';
import { remainingBlocker, sampleSession } from './session-progress.ts';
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
    WAITERS:
      'Sessions that are blocked on the lock. Clients that poll are visible only with --sample.',
    FENCE: 'The fence column.',
  };
  readonly hasTables = true;
  readonly follow = { unsupported: 'the database does not announce changes of locks' };
  readonly cleaning = {
    can: false,
    reason: 'a database lock leaves no queue entries behind',
  } as const;
  readonly requestSampler = sqlSampler(
    (signal) => this.openContext(signal),
    (lock) => rowPlaceOf(lock, this.#tableOf(lock)),
  );
  readonly #dialect: Dialect;
  readonly #connection: SqlConnection;
  readonly #conventions: ConventionSet<SqlConvention>;
  #catalogue: (Catalogue & { readonly readAtMs: number }) | undefined;
  #latest: SqlContext | undefined;
  /** A context that selects conventions must not reach the other tables as claims. */
  readonly #readsClaims: boolean;
  /** `--convention claim` no longer applies to these rows, so that their release can be verified. */
  readonly #released = new Set<Text>();

  constructor(dialect: Dialect, target: Target, options: BackendOptions) {
    this.kind = target.kind;
    this.display = displayTarget(target);
    this.#dialect = dialect;
    this.#readsClaims = options.onlyConventions === undefined;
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
      readsClaims: this.#readsClaims,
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
      clusterId:
        database.idProblem === undefined
          ? known(stringToText(database.clusterId))
          : unknown(database.idProblem.reason, database.idProblem.remedy),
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
    const { name, convention, key } = ref;
    if (
      convention === claimConvention &&
      !this.#conventions.custom.some(({ id }) => id === convention)
    )
      return inspectClaim(await this.openContext(signal), name, !this.#released.has(name));
    if (convention !== undefined) this.#conventions.byId(convention);
    const context = await this.openContext(signal);
    const lock = await inspectLock(context, ref).catch(expectedError);
    // A hidden table does not matter if the name is that of a readable row.
    const mayBeClaim =
      (convention ?? key) === undefined && (lock === undefined || lock instanceof PermissionError);
    const found = (mayBeClaim ? await inspectClaim(context, name, false) : undefined) ?? lock;
    if (found instanceof Error) throw found;
    const library = this.#conventions.every.find(({ id }) => id === found?.recognition.convention);
    return found && { ...found, renewalFractions: library && renewalFractionsOf([library]) };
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
    return (
      (await inspectClaim(context, name, true)) &&
      `the row exists, but nothing marks it as claimed; if it is, add --convention ${claimConvention}`
    );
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
    ...[seen, forMs, signal, onProgress]: Parameters<Backend['sample']>
  ): Promise<RenewalSample> {
    const request = { forMs, signal, onProgress };
    const [grant, table] = [GrantIdentity.of(seen), this.#tableOf(seen)];
    const view = rowViewOf(seen);
    if (grant === undefined && view !== undefined)
      return sampleClaim(await this.#contextOfRead(signal), view, request);
    if (grant !== undefined && 'session' in grant)
      return sampleSession(await this.#contextOfRead(signal), seen, grant, request);
    if (grant === undefined || table === undefined) return noLease;
    return sampleRow(await this.#contextOfRead(signal), { seen, table, grant }, request);
  }

  preview(seen: LockSnapshot, how: PreviewOptions): ReleasePreview {
    const preview = previewRelease(seen, how, this.#tableOf(seen), this.#changeOf(seen, how));
    const warning = preview.endsSession ? this.#dialect.sessions.endWarning : undefined;
    return { ...preview, warnings: [preview.warnings, warning ?? []].flat() };
  }

  async preflight(
    seen: LockSnapshot,
    how: PreviewOptions,
    signal: AbortSignal,
  ): Promise<Preflight> {
    const context = await this.#contextOfRead(signal);
    const grant = GrantIdentity.of(seen);
    if (grant !== undefined && 'session' in grant)
      return this.#dialect.sessions.mayEnd(context, grant.session);
    const release = this.#rowRelease(seen, how);
    // Without values there is no statement to check, and the guard `row-state` refuses.
    if (release === undefined)
      return rowViewOf(seen) ? { result: 'ok' } : { result: 'denied', ...noGrant };
    const check = await preflightRow(context, release.statement);
    if (check.result === 'denied') return check;
    return { ...check, undoProblem: await rowUndoProblem(context, release.change) };
  }

  async effects(
    seen: LockSnapshot,
    how: PreviewOptions,
    signal: AbortSignal,
  ): Promise<readonly ReleaseEffect[]> {
    const context = await this.#contextOfRead(signal);
    const grant = GrantIdentity.of(seen);
    if (grant !== undefined && 'session' in grant)
      return (await this.#dialect.sessions.endEffects?.(context)) ?? [];
    const [described, change] = [this.#describedRow(seen), this.#changeOf(seen, how)];
    if (change !== undefined) return changeEffects(context, change);
    return described === undefined ? [] : conventionEffects(context, described);
  }

  async remainingBlocker(
    seen: LockSnapshot,
    signal: AbortSignal,
  ): Promise<Known<string | undefined>> {
    return known(await remainingBlocker(await this.#contextOfRead(signal), seen));
  }

  async release(
    seen: LockSnapshot,
    how: ReleaseOptions,
    signal: AbortSignal,
  ): Promise<ReleaseResult> {
    const context = await this.#contextOfRead(signal);
    const { possible } = this.preview(seen, how);
    if (!possible.can) return refusedRelease(possible.reason, possible.remedy);
    const grant = GrantIdentity.of(seen);
    if (grant !== undefined && 'session' in grant)
      return endSession(context, seen, grant, how.timeoutMs);
    const release = this.#rowRelease(seen, how);
    if (release === undefined) return refusedRelease(noGrant.reason);
    const result = await releaseRow(context, seen, release);
    if (result.outcome === 'released') this.#released.add(seen.ref.name);
    return result;
  }

  async restoration(saved: unknown, signal: AbortSignal): Promise<Restoration> {
    return rowRestoration(await this.openContext(signal), saved);
  }

  close(): Promise<void> {
    this.#connection.close();
    return Promise.resolve();
  }

  /** The context in which the lock was read. */
  async #contextOfRead(signal: AbortSignal): Promise<SqlContext> {
    return { ...(this.#latest ?? (await this.openContext(signal))), signal };
  }

  #describedRow(seen: LockSnapshot): DescribedRow | undefined {
    const [grant, table] = [GrantIdentity.of(seen), this.#tableOf(seen)];
    return grant && table && 'row' in grant ? { table, row: grant.row } : undefined;
  }

  #changeOf(seen: LockSnapshot, { edit }: PreviewOptions): RowChange | undefined {
    const view = rowViewOf(seen);
    return view && planRowChange(this.#dialect.syntax, view, this.#describedRow(seen), edit);
  }

  #rowRelease(seen: LockSnapshot, how: PreviewOptions): RowRelease | undefined {
    const [described, change] = [this.#describedRow(seen), this.#changeOf(seen, how)];
    if (described !== undefined)
      return {
        change,
        statement: change?.statement ?? releaseStatement(described.table, described.row),
        reread: (context) => rereadRow(context, described.table, described),
      };
    if (change === undefined || change.preview.needsValues) return undefined;
    return {
      change,
      statement: change.statement,
      reread: (context) => inspectClaim(context, seen.ref.name, seen.recognition.forced),
    };
  }

  #tableOf(seen: LockSnapshot): LeaseTable | undefined {
    const grant = GrantIdentity.of(seen);
    const tableName = grant !== undefined && 'row' in grant ? grant.table : seen.ref.name;
    return (this.#catalogue === undefined ? [] : everyTable(this.#catalogue)).find(
      ({ name, convention }) => name === tableName && convention.id === seen.recognition.convention,
    );
  }
}
