import { expect, test } from 'vitest';
import { ClockMeter } from '../../../../src/scenario-run/engine/clock-meter.ts';
import { until } from '../../../helpers/until.ts';

test('reports no step for a steady clock', async () => {
  let looks = 0;
  const meter = new ClockMeter(() => {
    looks += 1;
    return performance.now() + 1e12;
  });
  await until('it has looked again', () => Promise.resolve(looks > 2));
  expect(meter.stop()).toBeUndefined();
});

test.each([936, -40, 5])('detects a clock step of %i ms', (byMs) => {
  let setMs = 0;
  const meter = new ClockMeter(() => performance.now() + setMs);
  setMs = byMs;
  expect(meter.stop()).toBe(Math.abs(byMs));
});

test('detects a clock step that is later reverted', async () => {
  let [setMs, looks] = [0, 0];
  const meter = new ClockMeter(() => {
    looks += 1;
    return performance.now() + setMs;
  });
  setMs = 500;
  const before = looks;
  await until('it has looked again', () => Promise.resolve(looks > before));
  setMs = 0;
  expect(meter.stop()).toBe(500);
});
