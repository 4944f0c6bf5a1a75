import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { checkers } from '../../../../src/scenario-run/invariants/registry.ts';
import { parseScenario } from '../../../../src/scenario-run/file/schema.ts';
import { requireCapabilities } from '../../../../src/scenario-run/plan/worker-demands.ts';
import { openProtocol } from '../../../../src/systems/registry.ts';
import { catalog } from '../../../helpers/chaos.ts';

const file = new URL('../../../../scenarios/paused-holder-resumes.yaml', import.meta.url);
const known = Object.fromEntries(checkers.map(({ name, levels }) => [name, levels ?? []]));
const scenario = parseScenario(readFileSync(file, 'utf8'), 'classic.yaml', known, catalog);
const all = ['before-send', 'close-order', 'write', 'renew', 'fence', 'mutation'];

describe('a scenario with a custom worker', () => {
  test('is accepted if the worker supports every step, the fence and the controls', async () => {
    const protocol = await openProtocol('redis-fenced', 'redis');
    expect(() => {
      requireCapabilities(scenario, protocol, all, true, catalog.findFault);
    }).not.toThrow();
  });

  test.each([
    ['before-send', /line \d+, step A-close-order needs "before-send"/],
    ['renew', /line \d+, step A-renew needs "renew", which the worker does not support/],
    ['fence', /protocol redis-fenced needs "fence"/],
    ['mutation', /control release-without-owner-check needs "mutation"/],
  ])('is rejected with the reason if the worker lacks "%s"', async (capability, says) => {
    const protocol = await openProtocol('redis-fenced', 'redis');
    const capabilities = all.filter((each) => each !== capability);
    expect(() => {
      requireCapabilities(scenario, protocol, capabilities, true, catalog.findFault);
    }).toThrow(says);
  });

  test('is rejected if the worker does not support resource-issued tokens', async () => {
    const protocol = await openProtocol('redis-set-nx', 'redis');
    const drawn = { ...scenario, lock: { ...scenario.lock, fence: 'resource' as const } };
    expect(() => {
      requireCapabilities(drawn, protocol, all, true, catalog.findFault);
    }).toThrow(/lock\.fence needs "drawn-fence", which the worker does not support/);
  });

  test('does not require mutations if controls are off or the protocol has none', async () => {
    const capabilities = all.filter((each) => each !== 'mutation');
    const redis = await openProtocol('redis-fenced', 'redis');
    expect(() => {
      requireCapabilities(scenario, redis, capabilities, false, catalog.findFault);
    }).not.toThrow();
    const zookeeper = await openProtocol('zookeeper-sequential', 'zookeeper');
    expect(() => {
      requireCapabilities(scenario, zookeeper, capabilities, true, catalog.findFault);
    }).not.toThrow();
  });
});
