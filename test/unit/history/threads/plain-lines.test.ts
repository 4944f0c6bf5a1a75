/** What WebAssembly reads ahead is what is read line by line, whatever stands between. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { writeLine } from '../../../../src/history/format/write-history.ts';
import { bySchema } from '../../../../src/history/format/parse-line.ts';
import { PartParser } from '../../../../src/history/format/part-parser.ts';
import { finishHistory } from '../../../../src/history/format/parse-history.ts';
import { EventTable } from '../../../../src/history/model/event-table.ts';
import { tableIn } from '../../../../src/history/model/table-parts.ts';
import { InputFileError } from '../../../../src/domain/errors.ts';
import { PlainLineReader } from '../../../../src/history/threads/plain-line-reader.ts';
import { makeReadingMemory, PlaceRoom } from '../../../../src/history/threads/reading-memory.ts';
import { plainHistory } from '../../../helpers/plain-history.ts';

const header = { schemaVersion: 1, kind: 'header', clock: 'c' } as const;

interface Read {
  readonly outcome: unknown;
  /** How many lines were read ahead. */
  readonly ahead: number;
}

/** The events of these lines, or what is wrong with them and where. */
function read(pieces: readonly Buffer[], table: EventTable, plain?: PlainLineReader): Read {
  let ahead = 0;
  const counted = plain && {
    read: (...args: Parameters<PlainLineReader['read']>) => {
      const before = table.length;
      const next = plain.read(...args);
      ahead += table.length - before;
      return next;
    },
  };
  const parser = new PartParser('h', bySchema, header, table, counted);
  try {
    for (const piece of pieces) parser.add(piece);
    return { outcome: plainHistory(finishHistory(parser.endPart())), ahead };
  } catch (error) {
    if (!(error instanceof InputFileError)) throw error;
    return { outcome: [error.message, error.hint], ahead };
  }
}

function readAhead(text: string, pieceBytes: number): Read {
  const bytes = Buffer.from(text);
  const { memory, room, places } = makeReadingMemory([bytes.length]);
  const [own] = places;
  if (own === undefined) throw new Error('no place');
  const place = new PlaceRoom(memory, own);
  const table = tableIn(room, 0, place);
  const plain = new PlainLineReader(memory, place, table);
  const pieces: Buffer[] = [];
  for (let from = 0; from < bytes.length; from += pieceBytes) {
    const piece = place.bytes(Math.min(pieceBytes, bytes.length - from));
    piece.set(bytes.subarray(from, from + piece.length));
    pieces.push(Buffer.from(piece.buffer, piece.byteOffset, piece.length));
  }
  return read(pieces, table, plain);
}

/** Values that are read ahead, and some that are left. */
const name = fc.constantFrom(
  'w1',
  'w2',
  'worker',
  'ok',
  '0',
  '007',
  '1234567890',
  'é',
  'a"b',
  'x'.repeat(99),
);
const text = fc.oneof(name, fc.constant(''));
const number64 = fc.oneof(
  fc.constantFrom(
    0n,
    1n,
    -1n,
    2n ** 31n,
    2n ** 32n + 5n,
    2n ** 53n + 1n,
    2n ** 63n - 1n,
    10n ** 18n,
  ),
  fc.bigInt({ min: 0n, max: 10n ** 19n }),
);
const ms = fc.constantFrom(0, 1, 30_000, 999_999_999, 1_000_000_000, 2 ** 31, 0.5);

const invocation = fc.record({
  ...{ atNs: number64, process: name, source: fc.constantFrom('worker', 'proxy') },
  ...{ kind: fc.constant('invoke'), op: name, action: fc.constantFrom('acquire', 'write') },
  ...{ worker: name, attempt: fc.nat({ max: 3 }), lock: name, owner: text, leaseMs: ms },
});
const completion = fc.record({
  ...{
    atNs: number64,
    process: name,
    source: fc.constant('worker'),
    kind: fc.constant('complete'),
  },
  ...{ op: name, outcome: fc.constantFrom('ok', 'fail'), fence: number64, accepted: fc.boolean() },
});
const events = fc
  .array(fc.oneof(invocation, completion), { minLength: 50, maxLength: 200 })
  .map((all) => all.map((event, seq) => ({ ...event, seq })));

describe('lines read ahead', () => {
  test('are the events that were written, however the file falls into pieces', () => {
    let ahead = 0;
    fc.assert(
      fc.property(events, fc.constantFrom(500, 5000, 100_000), (all, pieceBytes) => {
        const read = readAhead(all.map(writeLine).join(''), pieceBytes);
        ahead += read.ahead;
        expect(read.outcome).toEqual({ header, events: all });
      }),
      { numRuns: 300 },
    );
    expect(ahead).toBeGreaterThan(1000);
  });

  test('leave a wrong one to who knows what is wrong with it, and where', () => {
    const good = '{"atNs":"1","process":"A","kind":"complete","op":"1","outcome":"ok"}\n';
    const bad = good.replace('"1"', '"x"');
    const lines = good.repeat(50) + bad + good;
    const whole = read([Buffer.from(lines)], new EventTable());
    expect(readAhead(lines, 100_000)).toEqual({ outcome: whole.outcome, ahead: 49 });
    expect(whole.outcome).toEqual([expect.stringMatching(/^h:51:/), expect.any(String)]);
  });
});
