import { describe, expect, it } from 'vitest';
import { useLab } from '../../helpers/servers.ts';
import { allSavedText, expectExit } from '../../helpers/app-harness.ts';
import { mailerOn } from '../../e2e/app/topology-apps.ts';

const password = 'redis-passphrase';

describe.each(['redis-sentinel', 'redis-cluster', 'redlock'])(
  '%s with TLS and a password',
  (system) => {
    const servers = useLab({ system, tls: true, options: { requirepass: password } });

    it('finds the duplicate mail of an ioredis program', async () => {
      const url = servers.target.replace('//', `//:${password}@`);
      // One seed is enough to discover the other servers.
      const target = system === 'redlock' ? url : url.replace(/,[\d.:,]+/, '');
      const spec = mailerOn(system, 'no-key resp3 events', { name: 'lock:*' });
      const report = await expectExit(1, spec, '--target', target, '--fail-fast');
      expect(report.findings).toMatchObject([{ invariant: 'one-mail' }]);
      expect(report.points).toMatchObject([{ channel: 'mail' }, { lockEffect: 'release' }]);
      expect(report.gapTexts.join()).not.toContain('without a proxy');
      expect(allSavedText(report.out)).not.toContain(password);
    });
  },
);
