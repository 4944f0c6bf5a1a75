import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { RunPicture } from '../../../../src/base/domain/run-picture.ts';
import { axisTicks, positionOf, timeAxis } from '../../../../src/base/reports/time-axis.ts';

const pictureOf = (times: number[]): RunPicture => ({
  durationMs: Math.max(1, ...times),
  marks: times.map((atMs) => ({ lane: 0, atMs, tone: 'ok', text: '', about: '' })),
  lanes: [],
  bands: [],
  bars: [],
  links: [],
  arrows: [],
  leftOut: [],
});
const takeover = pictureOf([0, 50, 100, 30_100, 30_200, 30_400]);

test('a long lease leaves most of the axis to the takeover', () => {
  const axis = timeAxis(takeover);
  expect(axis.segments).toHaveLength(2);
  expect(positionOf(axis, 30_100) / axis.length).toBeLessThan(0.4);
  expect(positionOf(axis, 30_400) - positionOf(axis, 30_100)).toBeCloseTo(300);
});

test.each([
  ['evenly spaced events', pictureOf(Array.from({ length: 30 }, (_, index) => index * 1000))],
  ['an axis that is not time', { ...takeover, ordinal: true }],
  ['a picture that omits events', { ...takeover, leftOut: ['10 operations'] }],
])('%s: nothing is compressed', (_, picture) => {
  expect(timeAxis(picture).length).toBe(picture.durationMs);
});

test('events keep their order outside the breaks, and ticks show real times', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(60_000), { maxLength: 12 }), (times) => {
      const axis = timeAxis(pictureOf(times));
      const positions = times.sort((a, b) => a - b).map((atMs) => positionOf(axis, atMs));
      expect(positions).toEqual([...positions].sort((a, b) => a - b));
      for (const atMs of times) {
        expect(axis.segments.some(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs)).toBe(true);
      }
      for (const { position, text } of axisTicks(axis.segments, 0, axis.length)) {
        expect(positionOf(axis, parseFloat(text) * 1000 + 1e-6)).toBeCloseTo(position);
      }
    }),
  );
});
