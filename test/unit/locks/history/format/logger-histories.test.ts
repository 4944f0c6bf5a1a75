/** Histories as JSON loggers write them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { InputFileError } from '../../../../../src/base/domain/errors.ts';
import {
  parseHistory,
  type ParsedHistory,
} from '../../../../../src/locks/history/format/parse-history.ts';
import { readHistory } from '../../../../../src/locks/history/format/read-history.ts';
import { judgeTimed } from '../../../../../src/scenario-run/invariants/judge.ts';
import { defaultInvariants } from '../../../../../src/scenario-run/invariants/registry.ts';
import { wallClockOf } from '../../../../../src/on-call/lock-history/wall-clock.ts';

const startedAt = '2026-12-02T03:10:00Z';
const startMs = Date.parse(startedAt);
const header = JSON.stringify({ schemaVersion: 1, kind: 'header', clock: 'c', startedAt });

function operation(
  op: string,
  process: string,
  atMs: number,
  request: object,
  reply: object,
): string[] {
  return [
    {
      kind: 'invoke',
      atNs: `${atMs * 1e6}`,
      process,
      op,
      worker: process,
      attempt: 1,
      lock: 'l',
      ...request,
    },
    { kind: 'complete', atNs: `${(atMs + 4) * 1e6}`, process, op, outcome: 'ok', ...reply },
  ].map((event) => JSON.stringify(event));
}

const acquire = { action: 'acquire', leaseMs: 2000 };
const events = [
  ...operation('1', 'A', 0, acquire, { fence: '1' }),
  ...operation('2', 'B', 2100, acquire, { fence: '2' }),
  ...operation('3', 'B', 2200, { action: 'write', fence: '2' }, { accepted: true }),
  ...operation('4', 'A', 2300, { action: 'write', fence: '1' }, { accepted: true }),
];
const file = (lines: readonly string[]): string => `${[header, ...lines].join('\n')}\n`;
const exact = file(events);
const parse = (text: string): ParsedHistory => parseHistory(text, 'h');
const verdicts = (history: ParsedHistory): string[] =>
  judgeTimed(history, defaultInvariants()).map((one) => `${one.invariant} ${one.verdict}`);
const timed = (field: (unixMs: number) => string): string =>
  exact.replace(/"atNs":"(\d+)"/g, (_, ns: string) => field(startMs + Number(ns) / 1e6));
const iso = (ms: number): string => new Date(ms).toISOString();
const parts = ['"A"', '"B"'].map((name) => events.filter((line) => line.includes(name)));
const withFields = exact.replaceAll(
  '{',
  '{"level":30,"msg":"a","msg":"b","pid":7,"source":{"line":1},',
);

test.each([
  ['logger fields', withFields],
  [
    'context fields and nulls',
    exact.replaceAll('"outcome"', '"lock":"l","node":"n","code":null,"outcome"'),
  ],
  ['ISO timestamps', timed((ms) => `"time":"${iso(ms)}"`)],
  ['zone offsets', timed((ms) => `"@timestamp":"${iso(ms + 3_600_000).replace('Z', '+0100')}"`)],
  ['Python timestamps', timed((ms) => `"asctime":"${iso(ms).replace(/T(.*)\.(.*)Z/, ' $1,$2')}"`)],
  ['Unix seconds', timed((ms) => `"ts":${ms / 1000}`)],
  ['Unix milliseconds', timed((ms) => `"time":${ms}`)],
  ['Unix nanoseconds as numbers', timed((ms) => `"atNs":${ms}000000`)],
  ['numeric ids', exact.replace(/"op":"(\d)"/g, '"op":$1')],
  ['only strings', exact.replace(/":(\d+|true)/g, '":"$1"')],
  ['ids per process', exact.replaceAll('"op":"2"', '"op":"1"').replace(/"op":"[34]"/g, '"op":"2"')],
  [
    'unrelated lines',
    `> app start\n${exact}{"level":"info","msg":"done","lock":"l"}\n[INFO] bye\n`,
  ],
  ['repeated headers', parts.map(file).join('')],
  [
    'seq per part',
    parts
      .map((part) => file(part.map((line, seq) => line.replace('{', `{"seq":${seq},`))))
      .join(''),
  ],
  ['a space in startedAt', exact.replace('T03', ' 03')],
])('%s: the times and verdicts stay the same', (_, text) => {
  const history = parse(text);
  expect(verdicts(history)).toContain('no-stale-write-accepted violated');
  expect(verdicts(history)).toEqual(verdicts(parse(exact)));
  const [times, exactTimes] = [history, parse(exact)].map((one) =>
    one.events.map(({ timeNs }) => timeNs),
  );
  expect(times).toEqual(exactTimes);
  expect(wallClockOf(history)).toBe(startMs);
});

test('ignored fields and lines are reported once', () => {
  expect(parse(`${withFields}{"msg":"a"}\nbye\n`).notes.slice(0, -1)).toEqual([
    'ignored fields: level, msg, pid, source',
    'ignored 2 lines without an event (first: line 10)',
  ]);
});

test('a file that is concatenated with itself is inconclusive', () => {
  expect(verdicts(parse(exact + exact))).toContain('assumptions inconclusive');
});

test.each([
  ['"leaseMs"', '"lease_ms"', 'unknown field "lease_ms"'],
  ['"leaseMs"', '"ttl"', 'unknown field "ttl"'],
  ['"fence"', '"fencingToken"', 'unknown field "fencingToken"'],
  ['"accepted"', '"acepted"', 'unknown field "acepted"'],
  ['"attempt"', '"accepted":true,"attempt"', 'unknown field "accepted"'],
  ['"kind":"complete"', '"type":"complete"', 'has no kind'],
  ['{"kind":"complete"', 'INFO {"kind":"complete"', 'is not JSON'],
  ['\n', `\n${JSON.stringify({ log: events[0] })}\n`, 'has no kind'],
  ['"atNs":"0"', `"time":"${startedAt}"`, 'other events do'],
  ['"atNs":"0"', '"time":"2026-02-30T00:00:00Z"', 'is not a timestamp'],
])('replacing %j with %j is an error', (from, to, message) => {
  expect(() => parse(exact.replace(from, to))).toThrow(message);
});

test('gzip is read unless it is truncated', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-gzip-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const read = (bytes: Buffer): Promise<ParsedHistory> => {
    writeFileSync(join(folder, 'h'), bytes);
    return readHistory(join(folder, 'h'), 'h', new AbortController().signal);
  };
  expect(verdicts(await read(gzipSync(exact)))).toEqual(verdicts(parse(exact)));
  await expect(read(gzipSync(exact).subarray(0, -4))).rejects.toThrow('truncated or damaged');
});

test('damage to a line gives an input error, or loses no event', () => {
  const texts = fc.constantFrom(
    exact,
    withFields,
    timed((ms) => `"time":"${iso(ms)}"`),
  );
  const noise = fc.string({
    unit: fc.constantFrom('"', '{', '}', '[', '\n', '\\', ',', ':', '9', 'e', '\0', 'null'),
    maxLength: 2,
  });
  fc.assert(
    fc.property(texts, fc.nat(), fc.nat(25), noise, (text, place, removed, added) => {
      const at = place % text.length;
      try {
        const parsed = parse(text.slice(0, at) + added + text.slice(at + removed));
        expect(parsed.events.length).toBe(events.length);
      } catch (error) {
        if (!(error instanceof InputFileError)) throw error;
      }
    }),
    { seed: 1, numRuns: 1000 },
  );
});

test.each([
  ['line endings', exact.replaceAll('\n', '\r')],
  ['convert the array', `[\n${header}\n]\n`],
  ['on one line', exact.replace('{', '{\n')],
])('the hint for a file that is not JSON Lines says "%s"', (hint, text) => {
  expect(() => parse(text)).toThrow(
    expect.objectContaining({ hint: expect.stringContaining(hint) as string }) as Error,
  );
});
