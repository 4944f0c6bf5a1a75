/** Judges given results against the serial runs of a program that is a function. */
import { changesOf, type DataState } from '../../../src/app-test/engine/data-state.ts';
import { CellEncoder } from '../../../src/app-test/record/cells.ts';
import type {
  OperationRecord,
  RecordedWrite,
  SerialRun,
} from '../../../src/app-test/record/result.ts';
import { encodeBody } from '../../../src/app-test/record/rows.ts';
import type { TrialFacts } from '../../../src/app-test/record/trial.ts';
import { judgeTrial } from '../../../src/app-test/verdict/judge.ts';
import { Reference } from '../../../src/app-test/verdict/reference.ts';
import { trialFacts } from './fake-executor.ts';

type Tables = Record<string, Record<string, unknown>[]>;
interface Operation {
  status?: number;
  exit?: number;
  body?: unknown;
  page?: string;
  /** `TABLE` or `TABLE.COLUMN`, followed by `?` if its effect is unknown. `/NODE` is on a server that is not read. */
  writes?: readonly string[];
  refusedLock?: boolean;
  path?: string;
}
/** What a run of `count` operations leaves. `firstId` is the next value of every counter. */
export type Program = (
  count: number,
  firstId: number,
  nowMs: number,
) => { tables: Tables; answers?: unknown[] };

const startMs = Date.now();
export const trialMs = startMs + 600_000;

function stateOf(tables: Tables): DataState {
  const text = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value));
  return new Map(
    Object.entries(tables).map(([name, rows]) => [
      `db ${name}`,
      {
        ...{ channel: 'db', name, isLock: name === 'lease' },
        rows: rows.map((row) =>
          Object.fromEntries(Object.entries(row).map(([key, value]) => [key, text(value)])),
        ),
      },
    ]),
  );
}

function operation(
  { status = 200, exit, body, page, writes = [], refusedLock = false, path = 'usual' }: Operation,
  encoder: CellEncoder,
): OperationRecord {
  const write = (target: string): RecordedWrite => {
    const [name = '', column] = target.replace('?', '').split('.');
    return {
      ...{ channel: 'db', signature: target.replace('?', ''), count: 1, afterAnswer: false },
      effect: target.endsWith('?') ? 'unknown' : 'wrote',
      objects: [{ name, columns: column === undefined ? undefined : [column] }],
      role: name === 'attempt' ? 'before-lock' : 'data',
      ...(name.startsWith('/') && { channel: 'lock', objects: undefined }),
    };
  };
  const answer = {
    page,
    body: body === undefined ? undefined : encodeBody(JSON.stringify(body), encoder),
  };
  return {
    outcome:
      exit === undefined
        ? { kind: 'status', code: status, ...answer }
        : { kind: 'exit', code: exit },
    ...{ writes: writes.map(write), refusedLock, path, crashed: false },
  };
}

/** Runs the program twice in each order, the second time with advanced counters. */
export function tester(
  program: Program,
  usual: Operation,
  settings: {
    ignore?: string[];
    bodies?: boolean;
    noErrors?: string[];
    keyByte?: number;
    isAdded?: boolean;
  } = {},
) {
  const { ignore = [], bodies = false, noErrors = [], keyByte = 0, isAdded } = settings;
  const encoder = new CellEncoder(Buffer.from([keyByte]));
  const initial = stateOf(program(0, 1, startMs).tables);
  const resultOf = (tables: Tables, operations: Operation[], atMs: number) => ({
    ...{ fromEpochMs: atMs - 100, toEpochMs: atMs + 100 },
    operations: Object.fromEntries(
      operations.map((one, at) => ['AB'.charAt(at), operation(one, encoder)]),
    ),
    changes: changesOf(stateOf(tables), initial, encoder),
  });
  const runs = [1, 10_008].flatMap((firstId, round) =>
    (['', 'A', 'AB'] as const).map((order): SerialRun => {
      const atMs = startMs + round * 60_000;
      const { tables, answers = [] } = program(order.length, firstId, atMs);
      const operations = Array.from(order, (_, at) => ({ body: answers[at], ...usual }));
      return { order, advanced: round > 0, ...resultOf(tables, operations, atMs) };
    }),
  );
  const reference = new Reference({
    serial: [{ name: 'serial', ignore, bodies, isAdded, under: ['overlap', 'crash'] }],
    ...{ noErrors, symmetric: true, lock: 'recognized', renewals: [], leaderWork: [], runs },
    compared: { db: Object.keys(program(2, 1, startMs).tables) },
  });
  const judge = (tables: Tables, A = usual, B = usual, more: Partial<TrialFacts> = {}) =>
    judgeTrial(
      trialFacts({ result: resultOf(tables, [A, B], trialMs), ...more }),
      reference,
      (cell) => encoder.texts.get(cell) ?? '',
    );
  return {
    judge,
    resultOf,
    reference,
    outcome: (...args: Parameters<typeof judge>) => judge(...args).outcome,
  };
}
