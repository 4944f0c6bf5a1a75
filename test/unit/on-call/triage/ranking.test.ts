import { expect, test } from 'vitest';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import { diagnose } from '../../../../src/locks/model/diagnosis.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { withStoredExcess } from '../../../../src/on-call/triage/max-hold.ts';
import type { Subject } from '../../../../src/on-call/triage/observe.ts';
import { firstRanked, ranked } from '../../../../src/on-call/triage/ranking.ts';
import { diagnosisOf, verdictOf } from '../../../../src/on-call/triage/verdict.ts';
import { parseText, stringToText } from '../../../../src/base/domain/text.ts';
import { briefEvidence } from '../../../../src/on-call/reports/stuck.ts';
import { Shortlist } from '../../../../src/on-call/triage/shortlist.ts';
import { suspicionOf } from '../../../../src/on-call/triage/suspicion.ts';
import { lockOf } from '../../../helpers/looks.ts';
import { guardInput, sample } from '../release/guard-input.ts';

function subject(detail: Partial<LockDetail>, seen: Partial<Subject> = {}): Subject {
  const lock = diagnose(
    guardInput({ detail: { evidence: [], heldForMs: unknown(''), ...detail } }).detail,
  );
  return { lock, target: 0, readAtMs: 0, undecided: undefined, ...seen };
}

const left = (ttlMs: number) => subject({ lease: { kind: 'ttl', ttlMs, grantedMs: unknown('') } });
const silent = (minMs: number) => subject({ bounds: { sinceRenewal: { minMs } } });
const held = (ms: number, longestMs: number) =>
  subject({
    state: 'no-ttl',
    heldForMs: known(ms),
    recorded: { grant: { heldForMs: known(ms) }, earlier: { count: 212, longestMs } },
  });

const retriedBy = (...addresses: string[]) => {
  const attempts = { role: 'attempts', command: 'SET NX', count: 9 } as const;
  const clients = addresses.map((address) => ({ ...attempts, address: stringToText(address) }));
  return subject({ requests: { sampledMs: 5000, clients } });
};

test.each([
  ['more clients that retry', retriedBy('a:1', 'b:1'), retriedBy('a:2')],
  ['less of the same lease left', left(400_000), left(595_000)],
  ['a longer silence', silent(35_000), silent(15_000)],
  ['no renewal', subject({}), subject({}, { sample: sample({ outcome: 'renewed' }) })],
  ['the same holder throughout', subject({}), subject({}, { seemsMoved: true })],
  ['an unusual hold', held(7_200_000, 3000), held(9_000_000, 10_000_000)],
])('a lock with %s stands above its twin, and is undecided', (_, suspect, twin) => {
  expect(ranked([twin, suspect])[0]).toBe(suspect);
  expect(verdictOf(suspect).verdict).toBe('undecided');
});

const ttl = (ttlMs: number) => ({ kind: 'ttl', ttlMs, grantedMs: unknown('') }) as const;
const polled = { kind: 'unknown', reason: '', demand: { seen: 'requests' } } as const;

test('a wanted lock stands below an unusual hold, and above any other that is not renewed', () => {
  const unusual = held(7_200_000, 3000);
  const wanted = subject({ lease: ttl(600_000), waiters: polled });
  const ancient = subject({ state: 'no-ttl', bounds: { held: { minMs: 80_000_000 } } });
  const renewed = { ...wanted, sample: sample({ outcome: 'renewed' }) };
  const expiring = subject({ lease: ttl(5000), waiters: polled });
  const order = ranked([renewed, ancient, expiring, wanted, unusual]);
  expect(order).toEqual([unusual, wanted, expiring, ancient, renewed]);
});

test('an age from two clocks ranks a lock, but does not make it stuck', () => {
  const aged = (ms: number) =>
    subject({ state: 'no-ttl', heldForMs: known(ms), ageSource: 'estimate' });
  const old = aged(7_200_000);
  expect(ranked([aged(60_000), old])[0]).toBe(old);
  expect(verdictOf(old).verdict).toBe('undecided');
  expect(withStoredExcess(old.lock, { maxHoldMs: 1000, areLocksNamed: true })).toBe(old.lock);
});

test.each([
  [false, 'suspect'],
  [true, 'undecided'],
])('renewals that have ceased, with mayRenewIrregularly %s, are %s', (isIrregular, verdict) => {
  const intervals = { usualMs: 3000, longestMs: 3100 };
  const renewals = { count: 9, intervals, lastAgoMs: 20_000, silentMs: 20_000 };
  const recorded = { grant: { heldForMs: known(50_000), renewals } };
  expect(verdictOf(subject({ recorded, mayRenewIrregularly: isIrregular })).verdict).toBe(verdict);
});

test('a long queue outweighs a renewal that happened to be seen', () => {
  const queue = (count: number) => ({ kind: 'count', count, source: '' }) as const;
  const long = subject({ waiters: queue(7) }, { sample: sample({ outcome: 'renewed' }) });
  const short = subject({ waiters: queue(1), bounds: { sinceRenewal: { minMs: 8000 } } });
  expect(ranked([short, long])[0]).toBe(long);
});

test('a lock that clients wait for keeps its row, also if it renews', () => {
  const renewed = subject({ waiters: polled }, { sample: sample({ outcome: 'renewed' }) });
  const quiet = Array.from({ length: 20 }, () => silent(35_000));
  expect(firstRanked([...quiet, renewed], 15)).toEqual([...quiet.slice(0, 14), renewed]);
});

test('a session that waits behind itself stands above a longer queue', () => {
  const leaseOf = (id: string) => ({ ...ttl(9000), id: parseText(id) });
  const queue = (...ids: string[]) =>
    subject({
      lease: leaseOf('a'),
      holders: known([
        { owner: parseText('pod'), record: parseText('l/0'), place: unknown(''), holds: 1 },
      ]),
      waiters: {
        kind: 'exact',
        list: ids.map((id, at) => ({
          position: at + 1,
          owner: undefined,
          record: parseText(`l/${id}`),
          lease: leaseOf(id),
        })),
      },
    });
  const [own, long] = [queue('a'), queue('b', 'c', 'd')];
  expect(ranked([long, own])).toEqual([own, long]);
  expect([own, long].map((one) => verdictOf(one).verdict)).toEqual(['suspect', 'undecided']);
});

test('locks of about the same age alternate between their owners', () => {
  const ownedBy = (owner: string, minMs: number): Subject[] =>
    Array.from({ length: 200 }, () =>
      subject({ holders: lockOf({ owners: [owner] }).holders, bounds: { held: { minMs } } }),
    );
  const [older, newer] = [ownedBy('worker-1', 7300), ownedBy('worker-2', 5000)];
  const shortlist = new Shortlist(100, suspicionOf, () => undefined);
  for (const one of [...older, ...newer]) shortlist.add(one);
  const rows = ranked(shortlist.take()).slice(0, 15);
  expect(older).toContain(rows[0]);
  expect(rows.filter((one) => newer.includes(one)).length).toBeGreaterThan(4);
});

test('a silence that is shorter than the renewal interval is no evidence', () => {
  const leader = subject({ waiters: polled, bounds: { sinceRenewal: { minMs: 3000 } } });
  expect(briefEvidence({ lock: leader.lock, diagnosis: diagnosisOf(leader) })).toBe('wanted');
});
