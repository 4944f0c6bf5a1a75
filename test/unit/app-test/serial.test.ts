import { createHash, randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { mayRunAgain } from '../../../src/app-test/verdict/participation.ts';
import type { TrialFacts } from '../../../src/app-test/record/trial.ts';
import { treatments } from '../../../src/app-test/verdict/serial-coverage.ts';
import { request } from './fake-executor.ts';
import { tester, trialMs, type Program } from './serial-tester.ts';

const times = <T>(count: number, make: (index: number) => T) =>
  Array.from({ length: count }, (_, index) => make(index));
const account = (balance: number) => ({ account: [{ id: 1, balance }] });
const debits: Program = (count) => ({ tables: account(100 - 10 * count) });
const debit = { writes: ['account.balance'] };

describe('an operation is left out', () => {
  const service = tester(debits, { ...debit, body: { ok: true } });
  const success = { ...debit, body: { ok: true } };

  it.each([
    ['wrote', success, 'violated'],
    ['wrote nothing and reported success', { body: { ok: true } }, 'violated'],
    ['wrote nothing and said so', { body: { ok: false } }, 'passed'],
    ['wrote and said that it had not', { ...debit, body: { ok: false } }, 'violated'],
    ['was refused', { status: 409 }, 'passed'],
    ['failed after all its writes', { ...debit, status: 500 }, 'inconclusive'],
    ['may have written', { writes: ['account.balance?'], body: { ok: false } }, 'inconclusive'],
  ])('or not if it %s', (_, B, outcome) => {
    expect(service.outcome(account(90), success, B)).toBe(outcome);
  });

  it('if it is a job that found the lock busy', () => {
    const job = { ...debit, exit: 0 };
    const { outcome } = tester(debits, job);
    const refused = { exit: 0, refusedLock: true };
    expect([outcome(account(90), job, refused), outcome(account(90))]).toEqual([
      'passed',
      'violated',
    ]);
  });

  it('if it is a job that wrote nothing, only if it shows that it noticed', () => {
    const job = { ...debit, exit: 0 };
    const outcome = (B: object, ignore: string[] = []) =>
      tester(debits, job, { ignore }).outcome(account(90), job, { exit: 0, ...B });
    expect([outcome({}), outcome({ path: 'shorter' }), outcome({}, ['response'])]).toEqual([
      'inconclusive',
      'passed',
      'passed',
    ]);
  });

  it('but not for a balance that it read back', () => {
    const { outcome } = tester(
      (count) => ({ ...debits(count, 0, 0), answers: [{ left: 90 }, { left: 80 }] }),
      debit,
    );
    for (const left of [80, 90, 100])
      expect(outcome(account(90), { ...debit, body: { left: 90 } }, { body: { left } })).toBe(
        'violated',
      );
  });

  it('if its page differs from the one that reports the work', () => {
    const done = { ...debit, page: 'thanks' };
    const { outcome } = tester(debits, done);
    expect(outcome(account(90), done, { page: 'busy' })).toBe('passed');
    expect(outcome(account(90), done, { page: 'thanks' })).toBe('violated');
  });

  it('but not for a status that it also has alone', () => {
    expect(tester(debits, { ...debit, status: 401 }).outcome(account(90))).toBe('violated');
  });

  it('if it only renewed its session', () => {
    const seen = (balance: number, atMs: number) => ({ account: [{ id: 1, balance, seen: atMs }] });
    const usual = { writes: ['account.balance', 'account.seen'], exit: 0 };
    const { outcome } = tester(
      (count, _, nowMs) => ({ tables: seen(100 - 10 * count, count > 0 ? nowMs : 0) }),
      usual,
    );
    expect(
      outcome(seen(90, trialMs), usual, { writes: ['account.seen'], exit: 0, path: 'shorter' }),
    ).toBe('passed');
    expect(outcome(seen(90, trialMs))).toBe('violated');
  });

  it('but not if its random item is missing from a list', () => {
    const list = (count: number) => ({
      album: [{ id: 1, photos: times(count, () => randomUUID()) }],
    });
    const { outcome } = tester((count) => ({ tables: list(count) }), {
      writes: ['album.photos'],
      exit: 0,
    });
    expect([outcome(list(2)), outcome(list(1))]).toEqual(['passed', 'violated']);
  });

  it('and what it wrote before it was refused the lock still counts', () => {
    const logged = (balance: number, attempts: number) => ({
      ...account(balance),
      attempt: times(attempts, () => ({ job: 'pay' })),
    });
    const usual = { writes: ['attempt', 'account.balance'], exit: 0 };
    const program: Program = (count) => ({ tables: logged(100 - 10 * count, count) });
    const trial = [
      logged(90, 2),
      usual,
      { writes: ['attempt'], exit: 0, refusedLock: true },
    ] as const;
    expect(tester(program, usual).judge(...trial).violations).toMatchObject([
      { ignore: ['attempt'] },
    ]);
    expect(tester(program, usual, { ignore: ['attempt'] }).outcome(...trial)).toBe('passed');
  });
});

describe('the advice to ignore a table', () => {
  const shop = (carts: number, orders: number, stock: number) => ({
    cart: times(carts, () => ({ state: 'checking out' })),
    orders: times(orders, () => ({ item: 'mug' })),
    stock: [{ left: stock }],
  });
  const bought = { writes: ['cart', 'orders', 'stock.left'], body: { result: 'paid' } };
  const { judge } = tester((count) => ({ tables: shop(count, count, 9 - count) }), bought);

  it('names what an operation left when it stopped early and said so', () => {
    const declined = { writes: ['cart'], body: { result: 'declined' } };
    expect(judge(shop(2, 1, 8), bought, declined).violations).toMatchObject([
      { ignore: ['cart'], differences: [{ table: 'cart', run: 'concurrent' }] },
    ]);
  });

  it('is not given for a lost update whose write has an unknown effect', () => {
    const job = { exit: 0, writes: ['cart', 'stock'] };
    const { judge } = tester((count) => ({ tables: shop(count, 0, 9 - count) }), job);
    const [violation] = judge(shop(2, 0, 8), job, {
      exit: 0,
      writes: ['cart?', 'stock?'],
    }).violations;
    expect(violation?.differences?.map(({ table }) => table)).toEqual(['stock', 'stock']);
    expect(violation?.ignore).toBeUndefined();
  });

  it.each([
    ['a service', bought],
    ['a job', { exit: 0 }],
  ])('is not given for a lost update of %s that needs fewer writes the second time', (_, end) => {
    const usual = { ...end, writes: ['cart', 'orders', 'stock.left', 'stock.first'] };
    const second = { ...usual, writes: bought.writes };
    const { violations } = tester(
      (count) => ({ tables: shop(count, count, 9 - count) }),
      usual,
    ).judge(shop(2, 2, 8), usual, second);
    expect(violations.map(({ ignore }) => ignore)).toEqual([undefined]);
  });
});

describe('a failure after the work', () => {
  const { outcome, judge } = tester(debits, debit);

  it('is a violation if it is a refusal, and open if it is an error', () => {
    expect(outcome(account(80), debit, { ...debit, status: 409 })).toBe('violated');
    expect(outcome(account(80), debit, { ...debit, status: 500 })).toBe('inconclusive');
  });

  it('needs no decision if the file accepts a violation', () => {
    const under = (fault: string) => ({ tolerate: [{ invariant: 'serial', fault }] });
    const accepted = judge(account(80), debit, { ...debit, status: 500 }, under('overlap'));
    expect(accepted).toMatchObject({ outcome: 'passed', exercised: [] });
    expect(accepted.warnings).toContainEqual(
      expect.stringContaining('cannot decide invariant serial'),
    );
    expect(outcome(account(80), debit, { ...debit, status: 500 }, under('pause'))).toBe(
      'inconclusive',
    );
  });

  it('is no violation if fencepost caused it', () => {
    expect(outcome(account(80), debit, { ...debit, status: 500 }, { fault: 'crash' })).toBe(
      'passed',
    );
  });
});

describe('generated values', () => {
  const orders = (ids: number[], parents = ids, link = (id: number): unknown => id) => ({
    orders: ids.map((id, at) => ({ id, position: at })),
    outbox: parents.map((id, at) => ({ position: at, payload: link(id), units: 1 })),
  });
  const create = { writes: ['orders', 'outbox'] };

  it.each([
    ['a column', (id: number) => id],
    ['JSON', (id: number) => ({ order: { id } })],
    ['a JSON key', (id: number) => ({ [id]: 'new' })],
    ['a sentence', (id: number) => `Order #${id} has 2 items.`],
    ['a path', (id: number) => `/orders/${id}/lines`],
  ])('are renamed consistently in %s', (_, link) => {
    const { outcome } = tester((count, firstId) => {
      const ids = times(count, (at) => firstId + at);
      return { tables: orders(ids, ids, link) };
    }, create);
    expect(outcome(orders([3, 1], [3, 1], link))).toBe('passed');
    expect(outcome(orders([3, 1], [3, 3], link))).toBe('violated');
    expect(outcome(orders([3, 1], [1, 3], link))).toBe('violated');
  });

  it('do not hide a count that equals one of them', () => {
    const tables = (ids: number[], count: number) => ({
      orders: ids.map((id) => ({ id })),
      stats: [{ count }],
    });
    const { outcome } = tester(
      (count, firstId) => ({
        tables: tables(
          times(count, (at) => firstId + at),
          count,
        ),
      }),
      { writes: ['orders', 'stats'] },
    );
    expect([outcome(tables([2, 1], 2)), outcome(tables([2, 1], 1))]).toEqual([
      'passed',
      'violated',
    ]);
  });

  it('must be new for each caller, and are not shown', () => {
    let issued = 0;
    const token = () => createHash('sha256').update(String(issued++)).digest('base64').slice(0, 32);
    const tables = (values: string[]) => ({ grants: values.map((value) => ({ value })) });
    const { judge, outcome } = tester((count) => ({ tables: tables(times(count, token)) }), {
      writes: ['grants'],
    });
    const same = token();
    expect(outcome(tables([token(), token()]))).toBe('passed');
    expect(outcome(tables([same, same]))).toBe('violated');
    expect(JSON.stringify(judge(tables([same, same])))).not.toContain(same.slice(0, 12));
  });

  it.each([
    ['ISO', (atMs: number) => new Date(atMs).toISOString()],
    [
      'PostgreSQL',
      (atMs: number) => new Date(atMs).toISOString().replace('T', ' ').replace('Z', '+02'),
    ],
    ['seconds', (atMs: number) => Math.floor(atMs / 1000)],
  ])('include times in the form of %s, relative to the run', (_, format) => {
    const until = (nowMs: number, days: number) => ({
      plan: [{ id: 1, until: days > 0 ? format(nowMs + days * 86_400_000) : '' }],
    });
    const { outcome } = tester((count, _id, nowMs) => ({ tables: until(nowMs, 30 * count) }), {
      writes: ['plan.until'],
      exit: 0,
    });
    expect([outcome(until(trialMs, 60)), outcome(until(trialMs, 30))]).toEqual([
      'passed',
      'violated',
    ]);
  });

  it('are masked only if even their form varies', () => {
    let clock = 0;
    const log = (count: number) => ({
      ...account(100 - 10 * count),
      log: times(count, () => ({ tookMs: (clock += 1), text: 'x '.repeat(clock) })),
    });
    const { reference, outcome } = tester((count) => ({ tables: log(count) }), debit);
    expect(Object.fromEntries(treatments(reference))).toEqual({
      'log.text': 'masked',
      'log.tookMs': 'renamed',
    });
    expect([outcome(log(2)), outcome({ ...log(1), ...account(80) })]).toEqual([
      'passed',
      'violated',
    ]);
  });

  it('are matched in a batch of a hundred rows', () => {
    const batch = (ids: string[], parents = ids) => ({
      mail: ids.map((id) => ({ id })),
      sent: parents.map((mail) => ({ mail })),
    });
    const ids = (count: number) => times(count * 50, () => randomUUID());
    const { outcome } = tester((count) => ({ tables: batch(ids(count)) }), {
      writes: ['mail', 'sent'],
    });
    const all = ids(2);
    expect(outcome(batch(all, all.toReversed()))).toBe('passed');
    expect(outcome(batch(all, all.with(0, randomUUID())))).not.toBe('passed');
  });
});

it('shows the rows of a lost update, without the lock and without secrets', () => {
  const { judge } = tester(debits, debit);
  expect(judge({ ...account(90), lease: [{ owner: 'A' }] }).violations[0]?.differences).toEqual([
    { on: 'db', table: 'account', run: 'serial', row: { id: '1', balance: '80' } },
    { on: 'db', table: 'account', run: 'concurrent', row: { id: '1', balance: '90' } },
  ]);
  const { violations } = judge({ ...account(80), user: [{ password_hash: 'hunter2' }] });
  expect(violations[0]?.differences).toMatchObject([{ row: { password_hash: '***' } }]);
});

it('shows only the short values that differ, because no query has asked for any', () => {
  const user = (state: string, code: string) => ({ user: [{ id: 1, pin: '4821', state, code }] });
  const program: Program = (count) => ({ tables: user(`paid-${count}`, 'Zebra7Quartz9') });
  const { violations } = tester(program, debit).judge(user('not paid yet', 'Walrus9Onyx55'));
  const hidden = expect.stringMatching(/^\(hidden /) as string;
  expect(violations[0]?.differences?.map(({ row }) => row)).toEqual([
    { id: '1', pin: hidden, state: 'paid-2', code: hidden },
    { id: '1', pin: hidden, state: 'not paid yet', code: hidden },
  ]);
});

it.each(['account', 'account.balance', 'db.account', '*.balance', 'ACCOUNT'])(
  'ignores %s, and then exercises nothing',
  (pattern) => {
    expect(tester(debits, debit, { ignore: [pattern] }).judge(account(90))).toMatchObject({
      violations: [],
      exercised: [],
    });
  },
);

it('warns about the body of an operation that writes, unless bodies are compared', () => {
  const program: Program = (count) => ({
    ...debits(count, 0, 0),
    answers: [{ left: 90 }, { left: 80 }],
  });
  const late = { ...debit, body: { left: 80 } };
  const { outcome, warnings } = tester(program, debit).judge(account(80), late, late);
  expect([outcome, warnings.length]).toEqual(['passed', 1]);
  const { violations } = tester(program, debit, { bodies: true }).judge(account(80), late, late);
  expect(violations).toMatchObject([{ ignore: ['response.left'] }]);
});

it('counts an error, unless it follows a busy lock', () => {
  const { judge } = tester(debits, debit, { noErrors: ['no-errors'] });
  expect(judge(account(90), debit, { status: 500 }).violations).toMatchObject([
    { kind: 'no-errors' },
  ]);
  for (const B of [{ status: 503, refusedLock: true }, { status: 409 }])
    expect(judge(account(90), debit, B)).toMatchObject({
      violations: [],
      exercised: ['serial', 'no-errors'],
    });
});

it('does not pass after a second run of an instance that may have written', () => {
  const reruns = [{ instance: 'B', violated: ['both-debits'] }] as const;
  const { outcome } = tester(debits, { ...debit, exit: 0 }, { ignore: ['other'] });
  const again = (writes: string[]) =>
    outcome(account(90), undefined, { exit: 0, writes }, { reruns, fault: 'pause' });
  expect([again([]), again(['account.balance?'])]).toEqual(['passed', 'inconclusive']);
});

it('cannot tell whether a failed instance has left anything on a server that is not read', () => {
  const { resultOf, reference } = tester(debits, { exit: 0, writes: ['/note', '/state'] });
  const proofOf = (exit: number, ...writes: string[]) => {
    const result = resultOf(account(90), [{ exit, writes }], trialMs);
    return mayRunAgain(reference, { result, oneProcess: false }, 'A');
  };
  expect(proofOf(1, '/note')).toBe('maybe');
  expect(proofOf(0, '/note')).toBe('no');
  expect(proofOf(1, '/note', '/state')).toBe('no');
  expect(proofOf(1, '/note', 'account.balance')).toBe('no');
});

it('gives no second run to a failed instance whose random row is missing', () => {
  const album: Program = (count) => ({
    tables: { photo: times(count, () => ({ id: randomUUID() })) },
  });
  const writes = ['photo'];
  const { resultOf, reference } = tester(album, { exit: 0, writes });
  const operations = [1, 0].map((exit) => ({ exit, writes }));
  const result = resultOf(album(1, 1, trialMs).tables, operations, trialMs);
  expect(mayRunAgain(reference, { result, oneProcess: false }, 'A')).toBe('no');
});

it('cannot decide a crash if B seems to wait for a lock that fencepost cannot see', () => {
  const refused = request('SET lock:job', {
    instance: 'B',
    apparentLock: 'use',
    effect: 'wrote-nothing',
    committedMs: undefined,
  });
  const observed = [{ invariant: 'done', kind: 'sql', detail: '' }] as const;
  const { outcome } = tester(debits, debit);
  const after = (requests: TrialFacts['requests']) =>
    outcome(account(80), debit, debit, { fault: 'crash', observed, requests });
  expect([after([refused]), after([])]).toEqual(['inconclusive', 'violated']);
});
