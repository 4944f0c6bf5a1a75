/** Copies an event from one table to another. */
import { fieldNames } from '../model/event-fields.ts';
import type { EventRow } from '../model/event-rows.ts';
import type { RawEvent } from './history-schema.ts';

/** Most rows expose their fields through getters, which spreading would omit. */
export function copyEvent(event: EventRow, changes: Readonly<Record<string, unknown>>): RawEvent {
  const isPlain = event.kind === 'fault' || event.kind === 'notice';
  const copy: Record<string, unknown> = {};
  for (const name of isPlain ? Object.keys(event) : fieldNames) {
    const value: unknown = Reflect.get(event, name);
    if (value !== undefined) copy[name] = value;
  }
  return Object.assign(copy, changes) as RawEvent;
}
