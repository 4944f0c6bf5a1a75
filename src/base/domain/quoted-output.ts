/**
 * A message may quote the output of the user's program. No redactor can recognize every secret in it, so
 * the quotation is printed, but left out of the reports and records, which CI uploads.
 */
import { mapFields } from './map-fields.ts';

/** A message may have been cut short inside the quotation. */
const quotation = /⟦[^⟧]*⟧?/g;

export function quoteOutput(text: string): string {
  return `⟦${text.replaceAll('⟧', ']')}⟧`;
}

/** Copies a report or a record for saving. */
export function withoutOutput<T>(value: T): T {
  return mapFields(value, /^/, (text) => text.replace(quotation, '⟦not saved⟧'));
}
