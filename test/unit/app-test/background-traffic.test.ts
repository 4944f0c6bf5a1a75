/** Telling what a service sends on its own from the work of its trigger. */
import { expect, it } from 'vitest';
import { possibleLoops } from '../../../src/app-test/baseline/idle-run.ts';
import {
  backgroundIn,
  withoutTimers,
  withoutWork,
} from '../../../src/app-test/traffic/background.ts';
import { Trace, type BackgroundTraffic } from '../../../src/app-test/traffic/trace.ts';
import { workOf } from '../../../src/app-test/traffic/transactions.ts';
import { describeStatements } from '../../../src/systems/sql/statements/request.ts';
import { parseStatements } from '../../../src/systems/sql/postgres/app/parse.ts';

const [poll, beat, check, take] = [
  'SELECT id FROM task',
  'UPDATE worker SET seen = now()',
  'SELECT taken FROM slot',
  'UPDATE slot SET taken = 1',
];

const lock = 'SELECT taken FROM slot FOR UPDATE';

/** One request each millisecond. A poll finds a task if it ends in `!`. */
function run(statements: readonly string[], background: BackgroundTraffic = new Map()) {
  const trace = Object.assign(new Trace(), { background });
  let uncommitted = false;
  statements.forEach((statement, at) => {
    const text = statement.replace(/!$/, '');
    const request = describeStatements(
      [text],
      parseStatements(text, () => false),
    );
    const exchange = trace.add('A', 'db', { ...request, backendId: 1 }, false);
    uncommitted = text === 'BEGIN' || (uncommitted && text !== 'COMMIT');
    const reply = {
      text: statement === poll ? '0 rows' : '1 row',
      status: 'accepted',
      uncommitted,
    };
    trace.complete(Object.assign(exchange, { arrivedMs: at, sentMs: at, reply }));
  });
  return trace.exchanges;
}

const textsOf = (background: BackgroundTraffic) =>
  run([poll, beat, check, take]).flatMap(({ signature, request }) =>
    background.has(signature) ? request.text : [],
  );

it('takes a write for background traffic only if it recurs', () => {
  expect(textsOf(backgroundIn(run([poll, take, beat, beat])))).toEqual([poll, beat]);
});

it('counts a poll as work once it finds a task, and skips the transactions of the others', () => {
  const statements = ['BEGIN', poll, 'COMMIT', 'BEGIN', `${poll}!`, 'COMMIT'];
  const exchanges = run(statements, backgroundIn(run([poll])));
  expect(exchanges.map((one) => one.isBackground)).toEqual([true, true, true, true, false, false]);
  expect(exchanges.at(-1)?.ordinal).toBe(1);
});

it.each([
  [[take, 'BEGIN'], [take]],
  [
    ['BEGIN', take],
    ['BEGIN', take],
  ],
  [
    ['BEGIN', take, 'COMMIT', 'BEGIN'],
    ['BEGIN', take, 'COMMIT'],
  ],
])('takes no transaction for work that has only begun when a run ends: %j', (sent, expected) => {
  const exchanges = run(sent);
  const work = () => workOf(exchanges).map((one) => sent[exchanges.indexOf(one)]);
  expect(work()).toEqual(expected);
  for (const last of exchanges.slice(-1)) last.reply = undefined;
  expect(work()).toEqual(expected);
});

it.each([
  ['at one place of both runs', [check, take, poll, beat], [check, poll, take, beat], 9, [poll]],
  ['after the answer', [take, check, poll], [take, check, poll], 0, [poll, check]],
  ['in only one run', [check, take], [take], 9, [poll, check]],
])('tells a timer from a request that is sent %s', (_, first, second, answeredMs, expected) => {
  const untriggered = run([poll, check, poll, check]);
  const recurring = new Set(untriggered.map(({ signature }) => signature));
  const runs = [first, second].map((texts) => ({ exchanges: run(texts), answeredMs }));
  expect(textsOf(withoutWork(backgroundIn(untriggered), recurring, runs, untriggered))).toEqual(
    expected,
  );
});

it('keeps a confirmed timer as background traffic wherever it fires, unless it takes the lock', () => {
  const untriggered = run([poll, check, poll, check]);
  const timers = [...new Set(untriggered.map(({ signature }) => signature))];
  const exchanges = run([poll, check, take]).map((one, at) =>
    at === 1 ? { ...one, lockEffect: 'acquire' as const } : one,
  );
  const runs = [{ exchanges, answeredMs: 9 }];
  const idleWith = (confirmed: readonly string[]) =>
    textsOf(withoutWork(backgroundIn(untriggered), new Set(timers), runs, untriggered, confirmed));
  expect(idleWith([])).toEqual([]);
  expect(idleWith(timers)).toEqual([poll]);
});

/** A service that polls as it starts, is triggered after 100 ms, works after 700 ms and answers after 750 ms. */
function slowRun(beatsMs: readonly number[], isTriggered = true) {
  const sent = [
    { text: poll, atMs: 0 },
    ...beatsMs.map((atMs) => ({ text: beat, atMs })),
    ...(isTriggered ? [{ text: take, atMs: 700 }] : []),
  ].sort((a, b) => a.atMs - b.atMs);
  const exchanges = run(sent.map(({ text }) => text)).map((one, at) => {
    const arrivedMs = sent[at]?.atMs ?? 0;
    return { ...one, arrivedMs, ordinal: isTriggered && arrivedMs > 100 ? one.ordinal : 0 };
  });
  return { exchanges, answeredMs: 750 };
}

it.each([
  ['keeps its period', [300, 600, 900], [320, 590], true],
  ['also precedes the trigger', [50, 350, 650, 950], [60, 360, 660], true],
  ['is sent once more', [300, 450, 600, 900], [300, 450, 600], false],
  ['is sent once more in the second run', [300, 600, 900], [300, 450, 600], false],
  ['is sent once more before the timer starts', [110, 300, 600, 900], [110, 300, 600], false],
  ['is not sent after the answer', [300, 600], [300, 600], false],
  ['interrupts the timer', [300, 550, 1000], [300, 550, 1000], false],
])(
  'tells whether a heartbeat during a slow trigger is work, if it %s',
  (_, first, second, isIdle) => {
    const untriggered = slowRun([300, 600], false).exchanges;
    const recurring = new Set(run([beat]).map(({ signature }) => signature));
    const runs = [slowRun(first), slowRun(second)];
    const background = withoutWork(backgroundIn(untriggered), recurring, runs, untriggered);
    expect(textsOf(background).includes(beat)).toBe(isIdle);
  },
);

it.each([
  ['a read of the start-up', [take, check, poll], [take, check]],
  ['a transaction of a timer', [take, 'BEGIN', poll, 'COMMIT'], [take]],
  ['a commit after a poll', ['BEGIN', take, poll, 'COMMIT'], ['BEGIN', take, poll, 'COMMIT']],
])('keeps all that a trigger may have caused: %s', (_, statements, expected) => {
  const exchanges = run(statements, backgroundIn(run([poll, check])));
  const timers = new Set(run([poll]).map(({ signature }) => signature));
  const kept = withoutTimers(exchanges, timers).map((one) => statements[exchanges.indexOf(one)]);
  expect(kept).toEqual(expected);
});

it.each([
  [true, [beat]],
  [false, []],
])(
  'times a worker that is triggered as it starts only by a blocking read: %s',
  (blocking, expected) => {
    const untriggered = slowRun([300, 600], false).exchanges;
    const recurring = new Set(run([beat]).map(({ signature }) => signature));
    const { exchanges, answeredMs } = slowRun([300, 600, 900]);
    const early = exchanges.map((one, at) =>
      at === 0 ? { ...one, ordinal: 1, request: { ...one.request, blocking } } : one,
    );
    const runs = [{ exchanges: early, answeredMs }];
    const background = withoutWork(backgroundIn(untriggered), recurring, runs, untriggered);
    expect(textsOf(background).filter((text) => text === beat)).toEqual(expected);
  },
);

it.each([
  ['its only write', ['BEGIN', lock, take, 'COMMIT'], 9, []],
  ['a write after the answer', ['BEGIN', lock, take, 'COMMIT'], 2, [lock]],
  ['one of two writes', [beat, 'BEGIN', lock, take, 'COMMIT'], 9, [lock]],
  ['no write', ['BEGIN', lock, 'COMMIT', take], 9, [lock]],
])('decides whether a locking read before %s may be a loop', (_, sent, answeredMs, expected) => {
  const exchanges = run(sent);
  for (const one of exchanges) {
    one.repliedMs = one.arrivedMs;
    one.effect = one.request.transactional === true ? 'wrote-nothing' : 'wrote';
  }
  const loops = possibleLoops(exchanges, answeredMs);
  expect(loops.map(({ request }) => request.text)).toEqual(expected);
});

it.each([
  [true, false],
  [false, true],
])('with setup %s, a write prolongs a silence: %s', (setup, prolongs) => {
  const trace = Object.assign(new Trace(), { writeMs: 0 });
  trace.complete(trace.add('A', 'db', { text: 'RESET ALL', effect: 'write', setup }, false));
  expect(trace.writeMs > 0).toBe(prolongs);
});
