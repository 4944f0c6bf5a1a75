/** The backend contract for Redlock with five servers. */
import { beforeAll } from 'vitest';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { describeBackend } from '../../../locks/backend/backend.contract.ts';
import { openTarget, rawRedis } from '../redis-seeder.ts';
import { redlockSeeder } from './redlock-seeder.ts';

const lab = useLab({ system: 'redlock' });

const ports = (): readonly number[] => lab.lab.servers.map(({ port }) => port);
const raw = () => ports().map((port) => rawRedis(`redis://127.0.0.1:${port}`));
const targetOf = (some: readonly number[]): string =>
  `redlock://${some.map((port) => `127.0.0.1:${port}`).join(',')}`;

beforeAll(async () => {
  for (const one of raw()) {
    await one.call('ACL', 'SETUSER', 'reader', 'on', '>pw', '~*', '&*', '+@read');
    await one.quit();
  }
});

describeBackend('Redlock', {
  facts: {
    names: 'any-bytes',
    holderIs: 'owner-value',
    lease: 'ttl',
    whenFree: 'gone',
    // An operator hold cannot replace the lock atomically on all servers.
    hold: 'refused',
    history: 'present-holder',
    fence: 'none',
    readOnlyAccount: 'refused',
  },
  open: () => openTarget(lab.target),
  // Two unreachable ports ensure that there is no majority.
  openAt: (port) => openTarget(targetOf([port, 1, 2])),
  async openThrough(through) {
    return openTarget(targetOf(await Promise.all(ports().map((port) => through(port)))));
  },
  openReadOnly: () => openTarget(lab.target.replace('://', '://reader:pw@')),
  seed: () => Promise.resolve(redlockSeeder(raw())),
  pattern: (beginning) => parseText(`contract:${beginning}*`),
});
