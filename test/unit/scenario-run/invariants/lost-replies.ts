/**
 * Generates histories with lost replies, and variants in which each such operation took effect
 * immediately, later, at the end or never.
 */
import fc from 'fast-check';
import { judge } from '../../../../src/scenario-run/invariants/judge.ts';
import {
  defaultInvariants,
  parseInvariant,
} from '../../../../src/scenario-run/invariants/registry.ts';
import type { History, Outcome } from '../../../../src/locks/model/history-event.ts';
import type { Verdict } from '../../../../src/chaos/model/verdict.ts';
import { HistoryBuilder, type OperationFields } from '../../../helpers/history-builder.ts';

const actions = ['acquire', 'acquire', 'release', 'renew', 'write', 'write', 'effect'] as const;
const onTheLock: readonly string[] = ['acquire', 'release', 'renew'];

interface Op {
  readonly action: (typeof actions)[number] | 'checkpoint';
  readonly worker: string;
  readonly times: readonly [number, number];
  readonly outcome: Outcome;
  readonly fields: OperationFields;
}

const step = fc.record({
  lane: fc.nat({ max: 2 }),
  action: fc.constantFrom(...actions, 'checkpoint' as const),
  outcome: fc.constantFrom<Outcome>('ok', 'ok', 'ok', 'fail', 'unknown', 'unknown'),
  token: fc.constantFrom(1n, 2n, 3n),
  business: fc.constantFrom('close-order', 'release-stock', 'pay-order'),
  subject: fc.constantFrom('a', 'a', 'b'),
  code: fc.constantFrom('stale-token', 'duplicate'),
  attempt: fc.integer({ min: 1, max: 2 }),
  /** Starts before the previous step completes. */
  early: fc.boolean(),
});

/** Operations with one to three lost replies. The service and the resource may misbehave. */
const drawn = fc
  .array(step, { minLength: 3, maxLength: 9 })
  .map((steps) => {
    const lanes = [0, 1, 2].map(() => ({ generation: 0, freeAt: 0 }));
    return steps.flatMap((one, at): readonly Op[] => {
      const lane = lanes[one.lane];
      const reply = 10 * at + 15;
      const begin = Math.max((lane?.freeAt ?? 0) + 1, reply - (one.early ? 30 : 5));
      if (lane === undefined || begin >= reply) return [];
      const worker = `w${one.lane}.${lane.generation}`;
      lane.freeAt = reply;
      if (one.outcome === 'unknown') lane.generation += 1;
      return [{ ...one, worker, times: [begin, reply], fields: fieldsOf(one, BigInt(at)) }];
    });
  })
  .filter((ops) => {
    const lost = ops.filter(({ outcome }) => outcome === 'unknown').length;
    return lost > 0 && lost < 4;
  });

type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

function fieldsOf(one: Step, turn: bigint): OperationFields {
  const { action, outcome, token, business, subject, code, attempt } = one;
  if (onTheLock.includes(action)) {
    const refused = { code: action === 'acquire' ? 'busy' : 'not-owner' };
    const granted = { ...(action === 'acquire' ? { fence: token + turn, grantedTtlMs: 100 } : {}) };
    return { invoke: { attempt }, complete: outcome === 'fail' ? refused : granted };
  }
  const work = { fence: token, resource: 'orders', business, subject };
  return {
    invoke: { attempt, ...work, effectId: `${business}-${subject}` },
    complete: outcome === 'fail' ? { accepted: false, code } : { accepted: true },
  };
}

function historyOf(ops: readonly Op[]): History {
  const builder = new HistoryBuilder({ accept: 'greater-or-equal' });
  for (const { action, worker, times, outcome, fields } of ops) {
    const lost = outcome === 'unknown' ? { complete: {} } : {};
    builder.op(action, worker, times, outcome, { ...fields, ...lost });
  }
  return builder.build();
}

/** Returns every variant in which all operations have a known outcome. */
function worldsOf(ops: readonly Op[]): readonly (readonly Op[])[] {
  const place = ops.findIndex(({ outcome }) => outcome === 'unknown');
  const lost = ops[place];
  if (lost === undefined) return [ops];
  const [begin] = lost.times;
  const end = Math.max(...ops.map(({ times }) => times[1])) + 10;
  const never = {
    ...lost,
    outcome: 'fail',
    fields: { ...lost.fields, complete: notSent },
  } as const;
  const happened = [begin, (begin + end) / 2, end].map(
    (at) => ({ ...lost, outcome: 'ok', times: [at, at + 0.01] }) as const,
  );
  return [never, ...happened].flatMap((one) => worldsOf(ops.with(place, one)));
}

const notSent = { code: 'connect-failed' };

/** Excluded invariants: two require a fault, and one checks the start of work, not its outcome. */
const left: readonly string[] = ['takeover', 'progress', 'no-work-after-known-loss'];
const rules = [
  ...defaultInvariants().filter(({ name }) => !left.includes(name)),
  ...['hold-count', 'no-rerun-after-empty-release'].map(parseInvariant),
];

/** These invariants ignore a grant whose reply was lost until it is observed. */
const leavesOutLostGrants: readonly string[] = [
  ...['mutual-exclusion:service', 'fence-strictly-grows', 'no-foreign-release'],
  ...['no-foreign-renewal', 'no-rerun-after-empty-release'],
];

/** Overlapping holds have no order, so their tokens are checked against real time only. */
function isComparable(invariant: string, world: ReturnType<typeof judge>): boolean {
  return (
    invariant !== 'fence-strictly-grows' ||
    !world.some((one) => one.invariant === 'mutual-exclusion:service' && one.verdict === 'violated')
  );
}

function isGreen(verdict: Verdict | undefined): boolean {
  return verdict === 'held' || verdict === 'not-exercised';
}

/**
 * Checks `runs` random histories, and each again for every outcome of its lost replies.
 * @returns how many violations occurred with every outcome, and how many with only some
 * @throws with the smallest history whose verdicts are inconsistent
 */
export function compareWithWorlds(runs: number): { always: number; depends: number } {
  const seen = { always: 0, depends: 0 };
  const follows = (ops: readonly Op[]): boolean => {
    const [assumptions, ...told] = judge(historyOf(ops), rules);
    if (assumptions?.verdict !== 'held') return true;
    const worlds = worldsOf(ops)
      .map((world) => judge(historyOf(world), rules))
      .filter(([sound]) => sound?.verdict === 'held');
    return told.every(({ invariant, verdict }, at) => {
      const known = worlds.map((results) => results[at + 1]?.verdict);
      if (known.every((one) => one === 'violated')) {
        seen.always += 1;
        return verdict === 'violated';
      }
      if (verdict === 'violated')
        return !worlds.some(
          (world) => isComparable(invariant, world) && isGreen(world[at + 1]?.verdict),
        );
      if (!known.includes('violated')) return true;
      seen.depends += 1;
      return verdict === 'inconclusive' || leavesOutLostGrants.includes(invariant);
    });
  };
  fc.assert(fc.property(drawn, follows), { numRuns: runs });
  return seen;
}
