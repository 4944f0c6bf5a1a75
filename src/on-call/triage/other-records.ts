/** When a word finds no lock: searches the names of all other records, within a time limit. */
import { setMaxListeners } from 'node:events';
import { FencepostError } from '../../base/domain/errors.ts';
import { parseText, type Text } from '../../base/domain/text.ts';
import { timeoutSignal } from '../../base/domain/waiting.ts';
import { everyLock, type Backend } from '../../locks/backend.ts';
import { repairNoteOf, unrecognized, type LockSnapshot } from '../../locks/model/lock.ts';
import type { FoundRecord, OtherRecords } from '../reports/other-records.ts';

const maxRecords = 10_000;
const maxNamed = 5;
const forMs = 5000;

export async function searchOtherRecords(
  backends: readonly Backend[],
  word: string,
  ratePerSecond: number | undefined,
  signal: AbortSignal,
): Promise<OtherRecords> {
  const query = { ...everyLock, ratePerSecond, pattern: inAnyCase(word), all: true };
  const inTime = AbortSignal.any([signal, timeoutSignal(forMs)]);
  setMaxListeners(0, inTime);
  const found: FoundRecord[] = [];
  let isComplete = true;
  for (const backend of backends) {
    try {
      for await (const record of backend.list({ ...query, withoutLeases: true }, inTime).locks) {
        if (found.push(describe(record)) >= maxRecords) return summaryOf(found, false);
      }
    } catch (error) {
      if (!(error instanceof FencepostError) || signal.aborted) throw error;
      isComplete = false;
    }
  }
  return summaryOf(found, isComplete);
}

/** Servers match case, so each letter becomes a class. */
function inAnyCase(word: string): Text {
  const toClass = (part: string): string =>
    part.length > 1 ? part : `[${part.toLowerCase()}${part.toUpperCase()}]`;
  return parseText(`*${word.replace(/\\(?:x..|u\{\w+\}|.)|[a-z]/gi, toClass)}*`);
}

/** A value may be a credential, so only the name and the kind of record are kept. */
function describe({ ref, recognition, notes, state }: LockSnapshot): FoundRecord {
  const isKnown = recognition.convention !== unrecognized && state !== 'free';
  const blocks = repairNoteOf({ notes })?.text;
  return { name: ref.name, blocks, rank: Number(isKnown) + Number(blocks !== undefined) };
}

function summaryOf(found: FoundRecord[], isComplete: boolean): OtherRecords {
  found.sort((a, b) => b.rank - a.rank || (a.name < b.name ? -1 : 1));
  return { count: found.length, isComplete, likeliest: found.slice(0, maxNamed) };
}
