/** Tests how reports are combined from sentinels that learn of a failover at different times. */
import { describe, expect, test } from 'vitest';
import {
  electedPrimary,
  health,
  stillPrimary,
  type SentinelView,
  type SentinelReport,
} from '../../../../../src/systems/redis/client/sentinel-view.ts';

const old = { host: '10.0.0.1', port: 6379 };
const next = { host: '10.0.0.2', port: 6379 };

const names = (primary: typeof old, more: Partial<SentinelReport> = {}): SentinelReport => ({
  sentinel: '10.0.0.9:26379',
  primary,
  reached: `${primary.host}:${primary.port}`,
  flags: ['master'],
  configEpoch: 4,
  primaryForMs: 600_000,
  ...more,
});

function view(...[first, ...rest]: [SentinelReport, ...SentinelReport[]]): SentinelView {
  return { name: 'mymaster', primary: first.primary, reports: [first, ...rest], silent: [] };
}

describe('stillPrimary', () => {
  const replacing = { flags: ['master', 'failover_in_progress'], configEpoch: 5 };
  test.each<[string, SentinelView, boolean]>([
    ['all name it', view(names(old), names(old), names(old)), true],
    [
      'one was cut off, and names the one before',
      view(names(old), names(old), names(next, { configEpoch: 3 })),
      true,
    ],
    ['all name another', view(names(next), names(next), names(next)), false],
    [
      'only one has heard of the failover',
      view(names(old), names(old), names(next, { configEpoch: 5 })),
      false,
    ],
    ['one is replacing it', view(names(old), names(old), names(old, replacing)), false],
  ])('%s', (_what, seen, can) => {
    expect(stillPrimary(seen, '10.0.0.1:6379').can).toBe(can);
  });

  test('accepts the new primary while replicas are being reconfigured', () => {
    const seen = view(names(next, { configEpoch: 5 }), names(old, replacing));
    expect(stillPrimary(seen, '10.0.0.2:6379')).toEqual({ can: true });
  });
});

test('a restarted sentinel is not mistaken for a failover', () => {
  const young = names(old, { primaryForMs: 2_000 });
  expect(health(view(young, names(old), names(old)))).toEqual({ can: true });
  expect(health(view(young, young, names(old)))).toMatchObject({
    can: false,
    reason: expect.stringContaining('changed the primary 2s ago') as string,
  });
});

test('the highest epoch names the primary, except while its sentinel is still failing over', () => {
  const promoted = names(next, { configEpoch: 5 });
  const leading = names(old, { configEpoch: 5, flags: ['master', 'failover_in_progress'] });
  expect(electedPrimary([names(old), names(old), promoted])).toBe(next);
  expect(electedPrimary([leading, names(old), promoted])).toBe(next);
});

test('a sentinel that is cut off does not outweigh a majority that reaches the primary', () => {
  const cutOff = names(old, { flags: ['master', 's_down', 'disconnected'] });
  expect(health(view(cutOff, names(old), names(old))).can).toBe(true);
  expect(health(view(cutOff, cutOff, names(old))).can).toBe(false);
  expect(health({ ...view(cutOff, names(old)), silent: ['no answer'] }).can).toBe(false);
});
