/** Extends the invocation's row so that each operation is one small object. */
import type { Outcome } from '../../model/history-event.ts';
import { fields } from './event-fields.ts';
import { CompleteRow, InvokeRow } from './event-rows.ts';
import { wordIds, type EventTable } from './event-table.ts';
import type { HistoryGrant, Operation } from './history.ts';

export class OperationRow extends InvokeRow implements Operation {
  readonly complete: CompleteRow | undefined;
  grant: HistoryGrant | undefined;

  /** @param completion the completion's row, or -1 if there is none */
  constructor(table: EventTable, row: number, completion: number) {
    super(table, row);
    this.complete = completion < 0 ? undefined : new CompleteRow(table, completion);
    this.grant = undefined;
  }

  get invoke(): InvokeRow {
    return this;
  }

  get outcome(): Outcome {
    return this.complete?.outcome ?? 'unknown';
  }

  get startNs(): number {
    return this.timeNs;
  }

  get replyNs(): number {
    const { complete } = this;
    const known = complete !== undefined && complete.id(fields.outcome) !== wordIds.unknown;
    return known ? complete.timeNs : Infinity;
  }
}
