/** A history read and judged in parts, by several threads, is the history read and judged by one. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openIndex } from '../../../../src/history/model/build-index.ts';
import { joinFound, judgeLocks, judgeTable } from '../../../../src/history/invariants/judge.ts';
import {
  finishHistory,
  HistoryParser,
  parseHistory,
} from '../../../../src/history/format/parse-history.ts';
import { defaultInvariants, parseInvariant } from '../../../../src/history/invariants/registry.ts';
import {
  joinParts,
  makeRoom,
  ownBuffers,
  partOf,
  shareTable,
  tableIn,
  unpackTable,
} from '../../../../src/history/model/table-parts.ts';
import type { LockHistory } from '../../../../src/history/model/history.ts';
import { writeHistory } from '../../../../src/history/format/write-history.ts';
import type { History, HistoryEvent } from '../../../../src/domain/run/event.ts';
import { Crew } from '../../../../src/history/threads/crew.ts';
import { judgeInParts } from '../../../../src/history/threads/judge-parts.ts';
import { readInParts } from '../../../../src/history/threads/read-parts.ts';
import { plainHistory } from '../../../helpers/plain-history.ts';
import { anyHistory } from '../invariants/any-history.ts';
import { simulate } from '../invariants/simulated-runs.ts';

const invariants = [...defaultInvariants(), parseInvariant('mutual-exclusion:belief')];

/** The lines of a history, cut at these places. */
function partsOf(history: History, cuts: readonly number[]): readonly string[] {
  const [, ...lines] = writeHistory(history).split(/(?<=\n)/);
  const places = [0, ...cuts.map((cut) => cut % (lines.length + 1)).sort((a, b) => a - b)];
  return places.map((from, at) => lines.slice(from, places[at + 1]).join(''));
}

/** Many runs as one history: a lock, workers and operations for each. */
function manyLocks(count: number): History {
  const runs = Array.from({ length: count }, (_, seed) => simulate(seed).lost);
  const events = runs.flatMap((run, at) =>
    run.events.map((event) => ({
      ...event,
      ...('op' in event ? { op: `${at}-${event.op}` } : {}),
      ...('lock' in event ? { lock: `lock-${at % 40}é` } : {}),
      ...('worker' in event ? { worker: `${at}-${event.worker}` } : {}),
      process: `${at}-${event.process}`,
    })),
  );
  const [first] = runs;
  if (first === undefined) throw new Error('no runs');
  return { header: first.header, events: events.map((event, seq) => ({ ...event, seq })) };
}

function noticeAfter({ atNs, seq }: HistoryEvent, worker: string): HistoryEvent {
  const common = { atNs, seq, process: worker, source: 'worker' } as const;
  return { ...common, kind: 'notice', notice: 'lost', worker, lock: 'lock-0é' };
}

describe('parts of a history', () => {
  test('joined they are the whole, also after a way through another thread', () => {
    fc.assert(
      fc.property(
        anyHistory,
        fc.array(fc.nat(), { maxLength: 3 }),
        fc.nat(8),
        (history, cuts, blank) => {
          // Of a blank line nothing is in the room.
          const texts = partsOf(history, cuts).map((text, at) =>
            at === blank ? `\n${text}` : text,
          );
          const room = makeRoom(texts.map((text) => Buffer.byteLength(text)));
          const parts = texts.map((text, at) => {
            const parser = new HistoryParser('part', history.header, tableIn(room, at));
            parser.add(Buffer.from(text));
            const part = partOf(parser.endPart().table);
            if (part === undefined) throw new Error('the room was too small');
            return structuredClone(part, { transfer: ownBuffers(part) });
          });
          const table = joinParts(room, parts);
          const whole = finishHistory({ header: history.header, table, numbered: true });
          const shared = unpackTable(shareTable(whole.table));
          const opened = { header: history.header, table: shared };
          expect(plainHistory(opened)).toEqual(history);
          expect(shared.lastNs).toEqual(whole.table.lastNs);
          // Texts that come later find those that are there.
          const [row] = history.events;
          if (row !== undefined) {
            expect(shared.texts.idOf(row.process)).toBeLessThan(whole.table.texts.size);
          }
        },
      ),
    );
  });

  test('judged some locks here and some there, the verdicts are those of all', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 9 }), fc.nat(), (locks, cut) => {
        const history = parseHistory(writeHistory(manyLocks(locks)), 'h');
        const { facts, visitLocks } = openIndex(history);
        const built: LockHistory[] = [];
        visitLocks((lock) => built.push(lock));
        const at = cut % (built.length + 1);
        const parts = [built.slice(0, at), built.slice(at)].map((some) =>
          judgeLocks(
            facts,
            (visit) => {
              some.forEach(visit);
            },
            invariants,
          ),
        );
        expect(joinFound(facts, invariants, parts)).toEqual(judgeTable(history, invariants));
      }),
      { numRuns: 30 },
    );
  });
});

describe('threads', () => {
  let crew: Crew;
  let folder: string;
  beforeAll(() => {
    crew = new Crew(3);
    folder = mkdtempSync(join(tmpdir(), 'fencepost-judging-'));
  });
  afterAll(async () => {
    await crew.end();
    rmSync(folder, { recursive: true, force: true });
  });

  function fileOf(text: string): string {
    const file = join(folder, 'history.jsonl');
    writeFileSync(file, text);
    return file;
  }

  test('read a file and judge its locks as one thread does', async () => {
    const text = writeHistory(manyLocks(120));
    const whole = parseHistory(text, 'h');
    const read = await readInParts(fileOf(text), crew);
    if (read === undefined) throw new Error('it was not read in parts');
    expect(plainHistory(read)).toEqual(plainHistory(whole));
    const results = judgeTable(whole, invariants);
    expect(await judgeInParts(read, invariants, {}, crew)).toEqual(results);
    // What one thread read, several can judge.
    expect(await judgeInParts(whole, invariants, {}, crew)).toEqual(results);
    expect(results.some(({ verdict }) => verdict === 'held')).toBe(true);
  });

  test('lines that only the schema reads do not disturb those before them', async () => {
    const { header, events } = manyLocks(120);
    const told = events.flatMap((event, at) =>
      at % 300 === 299 ? [event, noticeAfter(event, `told-${at}`)] : [event],
    );
    const text = writeHistory({ header, events: told.map((event, seq) => ({ ...event, seq })) });
    // The last line has no end: it, too, is read by the schema.
    const read = await readInParts(fileOf(text.trimEnd()), crew);
    const whole = parseHistory(text, 'h');
    expect(read && plainHistory(read)).toEqual(plainHistory(whole));
    const judged = read && (await judgeInParts(read, invariants, {}, crew));
    expect(judged).toEqual(judgeTable(whole, invariants));
  });

  test('a file that may not be read, or has gone, is left to who says so', async () => {
    expect(await readInParts(join(folder, 'gone.jsonl'), crew)).toBeUndefined();
  });

  test('a history whose events have no seq is numbered over all parts', async () => {
    const text = writeHistory(manyLocks(20)).replaceAll(/"seq":\d+,/g, '');
    const whole = parseHistory(text, 'h');
    const read = await readInParts(fileOf(text), crew);
    expect(read?.notes).toEqual(whole.notes);
    expect(read && plainHistory(read)).toEqual(plainHistory(whole));
  });

  const text = writeHistory(manyLocks(20));
  const lines = text.split('\n');
  const late = lines.length - 3;
  test.each([
    ['a wrong line', lines.with(late, '{"kind":"invoke"}').join('\n')],
    ['a line that is no JSON', lines.with(late, 'x').join('\n')],
    ['a last line that was cut off', text.slice(0, -20)],
    [
      'a seq in some lines only',
      lines.with(late, lines[late]?.replace(/"seq":\d+,/, '') ?? '').join('\n'),
    ],
    ['no header', lines.slice(1).join('\n')],
    ['a blank first line', `\n${text}`],
    ['nothing', ''],
    ['a header only', `${lines[0] ?? ''}\n`],
  ])('%s is left to who reads the whole', async (_, wrong) => {
    expect(await readInParts(fileOf(wrong), crew)).toBeUndefined();
  });

  test('an event on one line longer than a look is left to who reads the whole', async () => {
    const long = lines.with(late, lines[late]?.replace('{', `{${' '.repeat(3 * 2 ** 20)}`) ?? '');
    expect(await readInParts(fileOf(long.join('\n')), crew)).toBeUndefined();
  });
});
