import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { historyJsonSchema } from '../../../../../src/locks/history/format/history-schema.ts';
import { judge, judgeTimed } from '../../../../../src/scenario-run/invariants/judge.ts';
import {
  HistoryParser,
  parseHistory,
} from '../../../../../src/locks/history/format/parse-history.ts';
import { defaultInvariants } from '../../../../../src/scenario-run/invariants/registry.ts';
import { writeHistory } from '../../../../../src/locks/history/format/write-history.ts';
import { InputFileError } from '../../../../../src/base/domain/errors.ts';
import { HistoryBuilder } from '../../../../helpers/history-builder.ts';
import { plainHistory } from '../../../../helpers/plain-history.ts';
import { anyHistory } from '../../../scenario-run/invariants/any-history.ts';

const header = '{"schemaVersion":1,"kind":"header","clock":"c"}';
const invoke =
  '{"kind":"invoke","atNs":"1","process":"A","op":"1","action":"acquire","worker":"A","attempt":1,"lock":"l"}';

function errorOf(content: string): InputFileError {
  try {
    parseHistory(content, 'h.jsonl');
  } catch (error) {
    if (error instanceof InputFileError) return error;
    throw error;
  }
  throw new Error('parsed');
}

describe('history files', () => {
  test('every history round-trips through text', () => {
    fc.assert(
      fc.property(anyHistory, (history) => {
        const written = writeHistory(history);
        const read = parseHistory(written, 'h.jsonl');
        const parsed = plainHistory(read);
        expect(parsed).toEqual(history);
        expect(writeHistory(parsed)).toBe(written);
        expect(read.notes).toEqual([]);
      }),
    );
  });

  test('parsing is independent of chunk boundaries', () => {
    fc.assert(
      fc.property(anyHistory, fc.array(fc.nat({ max: 400 })), (history, lengths) => {
        const written = Buffer.from(writeHistory(history).replaceAll('\n', '\r\n'));
        const parser = new HistoryParser('h.jsonl');
        let from = 0;
        for (const length of lengths) {
          parser.add(written.subarray(from, from + length));
          from += length;
        }
        parser.add(written.subarray(from));
        expect(plainHistory(parser.finish())).toEqual(history);
      }),
    );
  });

  test('a saved history gets the same verdicts as the one in memory', () => {
    const history = new HistoryBuilder({ accept: 'greater-or-equal' })
      .granted('A', [0, 5], 1n)
      .fault('pause', 'A', 10, 2000)
      .granted('B', [1100, 1105], 2n)
      .write('B', [1110, 1120], 2n, 'accepted', { complete: { version: 1n } })
      .write('A', [2100, 2110], 1n, 'refused')
      .lost('A', 2120)
      .row(2200, 1n)
      .ledgerRead(2201)
      .build();
    const parsed = parseHistory(writeHistory(history), 'h.jsonl');
    expect(judgeTimed(parsed, defaultInvariants())).toEqual(judge(history, defaultInvariants()));
  });

  test('without seq, events are ordered by time and then by file position', () => {
    const at = (ns: number, op: string) =>
      invoke.replace('"1"', `"${ns}"`).replace('"op":"1"', `"op":"${op}"`);
    const text = [header, at(5, 'c'), at(1, 'a'), at(1, 'b')].join('\n');
    const history = plainHistory(parseHistory(text, 'h'));
    expect(history.events.map((event) => ('op' in event ? event.op : ''))).toEqual(['a', 'b', 'c']);
    expect(history.events.map(({ seq, source }) => [seq, source])).toEqual([
      [0, 'worker'],
      [1, 'worker'],
      [2, 'worker'],
    ]);
  });

  test('JSON numbers keep all their digits', () => {
    const history = plainHistory(parseHistory(`${header}\n${invoke.replace('"1"', '1')}`, 'h'));
    expect(history.events[0]?.atNs).toBe(1n);
    const long = parseHistory(`${header}\n${invoke.replace('"1"', '9007199254740993')}`, 'h');
    expect(plainHistory(long).events[0]?.atNs).toBe(9007199254740993n);
  });

  test.each([
    ['', 'empty-history', 1, 1],
    ['\n\n', 'empty-history', 1, 1],
    [invoke, 'no-header', 1, 2],
    [`${header}\n${invoke}\n{"kind":"invo`, 'history-cut-off', 3, 14],
    [`${header}\n{"kind":"invoke",,}\n${invoke}\n`, 'bad-history-line', 2, 18],
    [`${header}\n${header.replace('"c"', '"d"')}\n`, 'unknown-kind', 2, 20],
    [`${header}\n{"kind":"invok","atNs":"1"}\n`, 'unknown-kind', 2, 2],
    [`${header}\n[1]\n`, 'unknown-kind', 2, 1],
    [`${header}\n${invoke.replace('"worker"', '"wroker"')}\n`, 'unknown-field', 2, 71],
    [`${header}\n${invoke.replace('"atNs":"1"', '"atNs":"1.5"')}\n`, 'bad-history-line', 2, 18],
    [`${header}\n${invoke}\n${invoke.replace('{', '{"seq":0,')}\n`, 'bad-history-line', 2, 1],
  ])('rejects %j with its position', (content, code, line, column) => {
    const error = errorOf(content);
    expect(error).toMatchObject({ code, position: { line, column } });
    expect(error.message).toContain(`h.jsonl:${line}:${column}: `);
  });

  test.each([
    [invoke.replace('"worker"', '"wroker"'), 'did you mean "worker"?'],
    ['{"kind":"observaton","atNs":"1"}', 'did you mean "observation"?'],
  ])('suggests the nearest known name for %j', (line, hint) => {
    expect(errorOf(`${header}\n${line}\n`).hint).toBe(hint);
  });

  test.each([2 ** 20, 2 ** 24])('rejects an oversized line read in chunks of %i bytes', (size) => {
    const text = `{"schemaVersion":1,"kind":"header","clock":"c"${' '.repeat(2 ** 24)}}\n`;
    const bytes = Buffer.from(text);
    const parser = new HistoryParser('h.jsonl');
    expect(() => {
      for (let at = 0; at < bytes.length; at += size) parser.add(bytes.subarray(at, at + size));
    }).toThrow('longer than 16 MiB');
  });

  test('rejects a line with too many values, but not a long text', () => {
    const header = '{"schemaVersion":1,"kind":"header","clock":"c"}\n';
    const parse = (value: string): unknown =>
      parseHistory(`${header}{"log":${value}}\n`, 'h.jsonl');
    expect(() => parse(`[${'{},'.repeat(60_000)}1]`)).toThrow('more than 100,000 values');
    expect(() => parse(`"${'{},'.repeat(60_000)}"`)).not.toThrow();
  });

  test('rejects a UTF-16 file', () => {
    const parser = new HistoryParser('h.jsonl');
    const bytes = Buffer.from('\uFEFF{"schemaVersion":1,"kind":"header"}\n', 'utf16le');
    expect(() => {
      parser.add(bytes);
    }).toThrow('this file is not UTF-8');
  });

  test('the schema includes every kind of line', () => {
    const text = JSON.stringify(historyJsonSchema());
    for (const kind of ['header', 'invoke', 'complete', 'notice', 'fault', 'observation']) {
      expect(text).toContain(`"const":"${kind}"`);
    }
  });
});
