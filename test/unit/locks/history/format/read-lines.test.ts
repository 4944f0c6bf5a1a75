import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { lineSchemas } from '../../../../../src/locks/history/format/history-schema.ts';
import { readPlainEvent } from '../../../../../src/locks/history/format/read-lines.ts';
import {
  HistoryParser,
  maxEvents,
  parseHistory,
} from '../../../../../src/locks/history/format/parse-history.ts';
import { writeHistory } from '../../../../../src/locks/history/format/write-history.ts';
import { plainHistory } from '../../../../helpers/plain-history.ts';

/** Valid, invalid and boundary values for every field type. */
const values = fc.oneof(
  fc.constantFrom<unknown>('', '0', '-1', '-', '1.5', ' 1', '1\n', '0x1', '99999999999999999999'),
  fc.constantFrom<unknown>('123456789012345', '-12345678901234', '1234567890123456', '-0', '007'),
  fc.constantFrom<unknown>('100000000000000000000', '-99999999999999999999', '9007199254740993'),
  fc.constantFrom<unknown>(
    0,
    -0,
    1,
    -1,
    0.5,
    -0.5,
    2 ** 53,
    2 ** 53 - 1,
    Infinity,
    -(2 ** 53),
    1e300,
  ),
  fc.constantFrom<unknown>(true, false, null, [], {}, ['worker'], 'x'.repeat(100_000)),
  fc.constantFrom<unknown>('x'.repeat(100_001), 'worker', 'ok', 'lock-state', 'acquire', 'Ok'),
  fc.string({ unit: 'binary', maxLength: 5 }),
);

type Fields = Record<string, unknown>;

const header = { schemaVersion: 1, kind: 'header', clock: 'c' } as const;

const required: Readonly<Record<'invoke' | 'complete' | 'observation', Fields>> = {
  invoke: { op: '1', action: 'acquire', worker: 'A', attempt: 1, lock: 'l' },
  complete: { op: '1', outcome: 'ok' },
  observation: { fact: 'grant', lock: 'l', witness: 'w' },
};

/** Well-formed values of the optional fields. */
const optional: Fields = {
  seq: 7,
  clock: 'c',
  source: 'worker',
  owner: '',
  fence: '18446744073709551615',
  resource: 'r',
  business: 'b',
  subject: 's',
  effectId: 'e',
  requestId: 'q',
  queuedMs: 0,
  leaseMs: 0.5,
  waitMs: 1.5,
  code: 'busy',
  accepted: false,
  grantedTtlMs: 1e9,
  validUntilNs: '-1',
  version: 3,
  absent: true,
  ttlMs: 0,
  cause: 'expired',
  order: '123456789012345678',
  epoch: 'e1',
  mode: 'shared',
  limit: 3,
  permits: 1,
  holdCount: 0,
};

const kinds = ['invoke', 'complete', 'observation'] as const;

/** Generates a JSON line with the given optional fields and up to two arbitrary changes. */
function lineWith(optionalFields: fc.Arbitrary<readonly string[]>): fc.Arbitrary<string> {
  return fc
    .record({
      kind: fc.constantFrom(...kinds),
      kept: optionalFields,
      changes: fc.array(fc.tuple(fc.nat(), values), { maxLength: 2 }),
      /** Usually out of range, so that no field is dropped. */
      dropped: fc.nat({ max: 80 }),
      stranger: fc.oneof(
        { weight: 6, arbitrary: fc.constant(null) },
        fc.constantFrom('wroker', '', '__proto__', 'toString', '0'),
      ),
    })
    .map(({ kind, kept, changes, dropped, stranger }) => {
      const shape = Object.keys(lineSchemas[kind].shape);
      const line: Fields = { kind, atNs: '12', process: 'A', ...required[kind] };
      for (const field of kept) if (shape.includes(field)) line[field] = optional[field];
      for (const [place, value] of changes) line[shape[place % shape.length] ?? ''] = value;
      const entries = Object.entries(line).filter((_, at) => at !== dropped);
      if (stranger !== null) entries.push([stranger, 'x']);
      return `{${entries.map(([key, value]) => `${JSON.stringify(key)}:${json(value)}`).join(',')}}`;
    });
}

const anyLine = lineWith(fc.subarray(Object.keys(optional)));

/** Like JSON.stringify, but preserves -0 and writes Infinity as 1e999. */
function json(value: unknown): string {
  if (value === Infinity) return '1e999';
  return Object.is(value, -0) ? '-0' : JSON.stringify(value);
}

const readLine = (text: string) =>
  readPlainEvent({ text, file: 'h', number: 1, unfinished: false });

function schemaOf(value: unknown): (typeof lineSchemas)[(typeof kinds)[number]] | undefined {
  const line = Object(value) as { readonly kind?: unknown };
  const kind = kinds.find((one) => one === line.kind);
  return kind === undefined ? undefined : lineSchemas[kind];
}

describe('readPlainEvent', () => {
  test('accepts the same lines as the schema and returns the same values', () => {
    let accepted = 0;
    fc.assert(
      fc.property(anyLine, (text) => {
        const bySchema = schemaOf(JSON.parse(text))?.safeParse(JSON.parse(text));
        const read = readLine(text);
        if (read !== undefined) accepted += 1;
        expect(read).toStrictEqual(bySchema?.success === true ? bySchema.data : undefined);
      }),
      { numRuns: 1000 },
    );
    expect(accepted).toBeGreaterThan(50);
  });

  test.each(kinds)('reads %s with every field of its schema', (kind) => {
    const all: Fields = { kind, atNs: '12', process: 'A', ...required[kind], ...optional };
    const shape = Object.keys(lineSchemas[kind].shape);
    const line = Object.fromEntries(shape.map((field) => [field, all[field]]));
    expect(readLine(JSON.stringify(line))).toStrictEqual(lineSchemas[kind].parse(line));
  });

  test.each(['fault', 'notice', 'header', 'else'])('defers %s to the schema', (kind) => {
    expect(readLine(JSON.stringify({ kind, atNs: '1', process: 'A' }))).toBeUndefined();
  });

  const plain = '{"kind":"complete","atNs":"1","process":"A","op":"1","outcome":"ok"}';

  test('distinguishes nearly identical strings', () => {
    const nearly = fc.constantFrom(
      ...['a', 'a"', 'a\\', 'a\\"', '"a', 'ab', 'aaaaaaaaa', 'aaaaaaaab', 'é', '\n', '\ud800'],
      ...['0', '1', '01', '10', '123456789', '1234567890', '-1', ' 1', 'worker', 'ok'],
    );
    // One process, because operation IDs that several processes use are qualified by the reader.
    const line = fc.record({ lock: nearly, op: nearly, worker: nearly, owner: nearly });
    fc.assert(
      fc.property(fc.array(line, { maxLength: 20 }), (lines) => {
        const events = lines.map((texts, seq) => {
          const common = {
            seq,
            atNs: BigInt(seq),
            source: 'worker',
            process: 'A',
            attempt: 1,
          } as const;
          return { ...common, kind: 'invoke', action: 'acquire', ...texts } as const;
        });
        const history = { header, events };
        expect(plainHistory(parseHistory(writeHistory(history), 'h'))).toEqual(history);
      }),
    );
  });

  test.each([
    ['with blanks', plain.replaceAll(':', ' :\t ').replaceAll(',', ' , ')],
    ['with the blanks of other writers', plain.replaceAll(':', ': ').replaceAll(',', ', ')],
    ['with a carriage return', `${plain}\r`],
    ['with escapes', plain.replace('"A"', '"\\u0041\\n\\"\\\\"')],
    ['beyond ASCII', plain.replace('"A"', '"工人é😀"')],
    ['with half a surrogate pair', plain.replace('"A"', '"\\ud800"')],
    ['with an escaped key', plain.replace('"op"', '"\\u006fp"')],
    ['with a comma in a string', plain.replace('"A"', '"A,B"')],
  ])('parses a line %s', (_, text) => {
    expect(readLine(text)).toStrictEqual(lineSchemas.complete.parse(JSON.parse(text)));
  });

  test.each([
    ['no object', '[1]'],
    ['a comma too many', plain.replace('}', ',}')],
    ['a comma missing', plain.replace('"op"', ' "op"').replace(', "op"', ' "op"')],
    ['something after it', `${plain}{}`],
    ['a control character', plain.replace('"A"', '"\u0001"')],
    ['an escape that is none', plain.replace('"A"', '"\\x41"')],
    ['a number that begins with 0', plain.replace('"1"', '01')],
    ['a string that does not end', plain.replace('"ok"}', '"ok')],
    ['nothing', ''],
  ])('defers a line with %s to the full parser, which rejects it', (_, text) => {
    expect(readLine(text)).toBeUndefined();
    expect(() => lineSchemas.complete.parse(JSON.parse(text))).toThrow();
  });

  const historyWith = (line: string): string => `${JSON.stringify(header)}\n${plain}\n${line}\n`;

  test.each([
    ['invalid UTF-8', plain.replace('"A"', '"\u00e9"')],
    ['a key twice', plain.replace('"op":"1"', '"op":"2","op":"1"')],
    ['a key twice, once escaped', plain.replace('"op":"1"', '"op" : "2","\\u006fp":"\\u002c"')],
  ])('rejects %s at its line', (_, line) => {
    const parse = (): void => {
      new HistoryParser('h').add(Buffer.from(historyWith(line), 'latin1'));
    };
    const position = expect.objectContaining({ line: 3 }) as unknown;
    expect(parse).toThrow(expect.objectContaining({ code: 'bad-history-line', position }));
  });

  test('refuses the event past the limit, which counts the files before it', () => {
    const parse = (earlierEvents: number) => (): void => {
      new HistoryParser('h', earlierEvents).add(Buffer.from(historyWith(plain)));
    };
    expect(parse(maxEvents - 2)).not.toThrow();
    expect(parse(maxEvents - 1)).toThrow(expect.objectContaining({ code: 'history-too-long' }));
  });

  test.each(['9007199254740993', '"9007199254740993"'])('keeps every digit of %s', (digits) => {
    const line = plain.replace('"atNs":"1"', `"atNs":${digits},"fence":${digits}`);
    expect(plainHistory(parseHistory(historyWith(line), 'h')).events[1]).toMatchObject({
      atNs: 9007199254740993n,
      fence: 9007199254740993n,
    });
  });
});
