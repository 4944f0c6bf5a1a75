/** Event views of table rows. Each uses two words of memory and looks up its fields on demand. */
import type {
  HistoryAction,
  CompleteEvent,
  EventSource,
  FaultEvent,
  InvokeEvent,
  NoticeEvent,
  ObservationEvent,
  Outcome,
} from '../../model/history-event.ts';
import { fields } from './event-fields.ts';
import { wordIds, type EventTable, type ExactNumber, type KeptEvent } from './event-table.ts';

const {
  atNs,
  clock,
  process,
  source,
  kind,
  op,
  action,
  worker,
  attempt,
  lock,
  owner,
  fence,
  resource,
  business,
  subject,
  effectId,
  requestId,
  queuedMs,
  leaseMs,
  waitMs,
  mode,
  limit,
  permits,
  outcome,
  code,
  accepted,
  grantedTtlMs,
  validUntilNs,
  version,
  holdCount,
  fact,
  absent,
  ttlMs,
  cause,
  order,
  epoch,
  witness,
} = fields;

// The casts to enum types are safe because the line parser validated the values.
abstract class Row {
  readonly #table: EventTable;
  readonly row: number;

  constructor(table: EventTable, row: number) {
    this.#table = table;
    this.row = row;
  }

  get seq(): number {
    return this.#table.seq(this.row);
  }

  get atNs(): bigint {
    return this.#table.instant(atNs, this.row) ?? 0n;
  }

  /** Time since the first event on the same clock. */
  get timeNs(): number {
    return this.#table.times[this.row] ?? 0;
  }

  get clock(): string | undefined {
    return this.text(clock);
  }

  get process(): string {
    return this.name(process);
  }

  /** The default depends on the event kind. */
  get source(): EventSource {
    return (this.text(source) as EventSource | undefined) ?? this.sourceLeftOut();
  }

  protected sourceLeftOut(): EventSource {
    return 'worker';
  }

  /** Returns the ID of the field's interned string, or 0 if absent. */
  id(field: number): number {
    return this.#table.id(field, this.row);
  }

  /** Returns a decimal field in a form that compares exactly. */
  exact(field: number): ExactNumber | undefined {
    return this.#table.exact(field, this.row);
  }

  protected text(field: number): string | undefined {
    return this.#table.text(field, this.row);
  }

  /** Returns the text of a required field. */
  name(field: number): string {
    return this.#table.text(field, this.row) ?? '';
  }

  protected number(field: number): number | undefined {
    return this.#table.number(field, this.row);
  }

  protected boolean(field: number): boolean | undefined {
    return this.#table.boolean(field, this.row);
  }

  protected decimal(field: number): bigint | undefined {
    return this.#table.decimal(field, this.row);
  }

  protected instant(field: number): bigint | undefined {
    return this.#table.instant(field, this.row);
  }
}

export class InvokeRow extends Row implements InvokeEvent {
  readonly kind = 'invoke';

  get op(): string {
    return this.name(op);
  }

  get action(): HistoryAction {
    return this.name(action) as HistoryAction;
  }

  get worker(): string {
    return this.name(worker);
  }

  get attempt(): number {
    return this.number(attempt) ?? 0;
  }

  get lock(): string {
    return this.name(lock);
  }

  get owner(): string | undefined {
    return this.text(owner);
  }

  get fence(): bigint | undefined {
    return this.decimal(fence);
  }

  get resource(): string | undefined {
    return this.text(resource);
  }

  get business(): string | undefined {
    return this.text(business);
  }

  get subject(): string | undefined {
    return this.text(subject);
  }

  get effectId(): string | undefined {
    return this.text(effectId);
  }

  get requestId(): string | undefined {
    return this.text(requestId);
  }

  get queuedMs(): number | undefined {
    return this.number(queuedMs);
  }

  get leaseMs(): number | undefined {
    return this.number(leaseMs);
  }

  get waitMs(): number | undefined {
    return this.number(waitMs);
  }

  get mode(): 'exclusive' | 'shared' | undefined {
    return this.text(mode) as 'exclusive' | 'shared' | undefined;
  }

  get limit(): number | undefined {
    return this.number(limit);
  }

  get permits(): number | undefined {
    return this.number(permits);
  }
}

export class CompleteRow extends Row implements CompleteEvent {
  readonly kind = 'complete';

  get op(): string {
    return this.name(op);
  }

  get outcome(): Outcome {
    return this.name(outcome) as Outcome;
  }

  get code(): string | undefined {
    return this.text(code);
  }

  get fence(): bigint | undefined {
    return this.decimal(fence);
  }

  get accepted(): boolean | undefined {
    return this.boolean(accepted);
  }

  get grantedTtlMs(): number | undefined {
    return this.number(grantedTtlMs);
  }

  get validUntilNs(): bigint | undefined {
    return this.instant(validUntilNs);
  }

  get version(): bigint | undefined {
    return this.decimal(version);
  }

  get holdCount(): number | undefined {
    return this.number(holdCount);
  }

  get queuedMs(): number | undefined {
    return this.number(queuedMs);
  }

  get ttlMs(): number | undefined {
    return this.number(ttlMs);
  }
}

export class ObservationRow extends Row implements ObservationEvent {
  readonly kind = 'observation';

  get fact(): ObservationEvent['fact'] {
    return this.name(fact) as ObservationEvent['fact'];
  }

  get lock(): string {
    return this.name(lock);
  }

  get owner(): string | undefined {
    return this.text(owner);
  }

  get fence(): bigint | undefined {
    return this.decimal(fence);
  }

  get absent(): boolean | undefined {
    return this.boolean(absent);
  }

  get ttlMs(): number | undefined {
    return this.number(ttlMs);
  }

  get cause(): string | undefined {
    return this.text(cause);
  }

  get order(): bigint | undefined {
    return this.decimal(order);
  }

  get epoch(): string | undefined {
    return this.text(epoch);
  }

  get business(): string | undefined {
    return this.text(business);
  }

  get subject(): string | undefined {
    return this.text(subject);
  }

  get effectId(): string | undefined {
    return this.text(effectId);
  }

  get accepted(): boolean | undefined {
    return this.boolean(accepted);
  }

  get resource(): string | undefined {
    return this.text(resource);
  }

  get witness(): string {
    return this.name(witness);
  }

  protected override sourceLeftOut(): EventSource {
    return this.resource === undefined ? 'service' : 'resource';
  }
}

interface Place {
  readonly row: number;
  readonly timeNs: number;
}

/** A fault or notice with its position in the table. */
export type FaultRow = FaultEvent & Place;
export type NoticeRow = NoticeEvent &
  Place & { readonly workerId: number; readonly ownerId: number };

export type EventRow = InvokeRow | CompleteRow | ObservationRow | FaultRow | NoticeRow;

/** Returns one row of a sorted table. */
export function rowOf(table: EventTable, row: number): EventRow {
  const kept = table.kept.get(row);
  if (kept !== undefined) return keptRow(table, row, kept);
  const id = table.id(kind, row);
  if (id === wordIds.invoke) return new InvokeRow(table, row);
  return id === wordIds.complete ? new CompleteRow(table, row) : new ObservationRow(table, row);
}

function keptRow(table: EventTable, row: number, event: KeptEvent): FaultRow | NoticeRow {
  const place = { row, timeNs: table.times[row] ?? 0, seq: table.seq(row) };
  return event.kind === 'fault'
    ? { ...event, ...place, source: event.source ?? 'driver' }
    : {
        ...event,
        ...place,
        source: event.source ?? 'worker',
        workerId: table.id(worker, row),
        ownerId: table.id(owner, row),
      };
}
