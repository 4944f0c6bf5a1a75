/** The model that judges `run core`, on generated jobs whose truth is well known. */
import { expect, it } from 'vitest';
import { generateJob } from '../programs/generated/takeover/generate.ts';
import { Model, type Situation } from '../programs/generated/takeover/model.ts';

function faultyOutcomes(seed: number, situation: Situation) {
  const outcomes = new Model(generateJob(seed)).everyOutcome(situation);
  return outcomes.filter(({ violated }) => violated.length > 0);
}

it.each([
  [14, 'deposit: read plain, guard none', true, true],
  [20, 'deposit: read plain, guard old balance', false, false],
  [24, 'token from nextval, fence <= token', false, false],
  [34, 'token from grant, fence <= token', false, true],
  [62, 'claim in a key without a TTL', false, true],
])('judges seed %i (%s) under a pause and a primary loss', (seed, trait, ...areFaulty) => {
  expect(generateJob(seed).traits).toContain(trait);
  const situations = ['pause', 'lose-primary'] as const;
  expect(situations.map((one) => faultyOutcomes(seed, one).length > 0)).toEqual(areFaulty);
});

it('gives a second run to an instance that the fence has rejected', () => {
  const outcomes = new Model(generateJob(31)).everyOutcome('pause');
  expect(outcomes.some(({ hadSecondRun }) => hadSecondRun)).toBe(true);
  expect(outcomes.flatMap(({ violated }) => violated)).toEqual([]);
});

it('needs a real pause for a claim that lapses', () => {
  expect(generateJob(27).traits).toContain('claim in the column claimed_until');
  const pauses = faultyOutcomes(27, 'pause').map(({ pauseMs }) => pauseMs > 0);
  expect(new Set(pauses)).toEqual(new Set([true]));
});

it('needs B between its read and its write if only the write stores the token', () => {
  expect(generateJob(18).traits).toContain('deposit: read plain, guard newer token');
  expect(new Set(faultyOutcomes(18, 'pause').map(({ sentByB }) => sentByB))).toEqual(new Set([2]));
});

it('needs A before a write between two others if only that one has no condition', () => {
  expect(generateJob(188).traits).toContain('a plain write follows the conditional one');
  expect(new Set(faultyOutcomes(188, 'pause').map(({ sentByA }) => sentByA))).toEqual(new Set([2]));
});

it('needs an instance before the third round if only that one pays', () => {
  expect(generateJob(45).traits).toContain('due only in round 3');
  const stops = faultyOutcomes(45, 'pause').map(({ sentByA, sentByB }) => [sentByA, sentByB]);
  expect(stops).not.toEqual([]);
  expect(stops.filter((stop) => !stop.includes(3))).toEqual([]);
});
