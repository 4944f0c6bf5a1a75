/**
 * The watchdog and `heal` can work on one journal at the same time, and the first to finish deletes
 * the file. A process that keeps it open can still read what the other has marked as undone.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { doneIdsIn } from './undo-journal.ts';

export interface OpenJournal {
  /** `unknown` if the file cannot be read, or was deleted with this entry pending. */
  stateOf(id: number): 'done' | 'pending' | 'unknown';
  close(): void;
}

export function keepJournalOpen(file: string): OpenJournal {
  let descriptor: number;
  try {
    descriptor = openSync(file, 'r');
  } catch {
    return { stateOf: () => 'unknown', close: () => undefined };
  }
  return {
    stateOf(id) {
      const { size, nlink } = fstatSync(descriptor);
      const content = Buffer.alloc(size);
      readSync(descriptor, content, 0, size, 0);
      if (doneIdsIn(content.toString()).includes(id)) return 'done';
      return nlink === 0 ? 'unknown' : 'pending';
    },
    close() {
      closeSync(descriptor);
    },
  };
}
