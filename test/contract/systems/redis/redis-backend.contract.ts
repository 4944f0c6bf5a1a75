/** Runs the backend contract on one Redis server. */
import { beforeAll } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import { describeBackend } from '../../locks/backend/backend.contract.ts';
import type { BackendFacts } from '../../locks/backend/subject.ts';
import { openTarget, plainSeeder, rawRedis } from './redis-seeder.ts';

export const plainLockFacts: BackendFacts = {
  names: 'any-bytes',
  holderIs: 'owner-value',
  lease: 'ttl',
  whenFree: 'gone',
  hold: 'replaces',
  history: 'present-holder',
  fence: 'none',
  readOnlyAccount: 'refused',
};

export function describeRedisBackend(name: string, lab: LabHandle): void {
  beforeAll(async () => {
    const raw = rawRedis(lab.target);
    await raw.call('ACL', 'SETUSER', 'reader', 'on', '>pw', '~*', '&*', '+@read');
    await raw.quit();
  });

  describeBackend(name, {
    facts: plainLockFacts,
    open: () => openTarget(lab.target),
    openAt: (port) => openTarget(`redis://127.0.0.1:${port}`),
    openReadOnly: () => openTarget(lab.target.replace('redis://', 'redis://reader:pw@')),
    seed: () => Promise.resolve(plainSeeder(lab.target)),
    pattern: (beginning) => parseText(`contract:${beginning}*`),
  });
}
