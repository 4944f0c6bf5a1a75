import { expect, it } from 'vitest';
import type { ServiceEvidence } from '../../../../../src/release-gate/checklist/evidence.ts';
import { auditChosenServers } from '../../../../../src/release-gate/commands/checklist/collect-audit.ts';
import type { ChecklistOptions } from '../../../../../src/release-gate/commands/checklist/options.ts';
import type { Io } from '../../../../../src/cli/io.ts';
import { partial } from '../../../../helpers/partial.ts';

it.each([
  ['redis+sentinel://sentinel.test/main/2', 'main'],
  ['rediss+sentinel://sentinel.test/orders%3Aeu', 'orders:eu'],
  ['redis+sentinel://sentinel.test/two%20words', undefined],
  ['redis://redis.test/2', undefined],
  ['unknown://sentinel.test/main', undefined],
  [undefined, undefined],
])('the lab for %s names its primary %s', async (target, name) => {
  const services = [{ system: 'redis-sentinel', target }];
  const servers = await auditChosenServers(
    { lab: true, testsOnly: true } as ChecklistOptions,
    partial<ServiceEvidence>({ services, audits: [] }),
    {} as Io,
  );
  expect(servers.primaryName).toBe(name);
});
