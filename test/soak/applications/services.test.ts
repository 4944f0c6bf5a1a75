/** `test` gives the known verdict for four services, each with a bug and its fix. */
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';
import { buildService, expectedResults, withSetting } from '../../programs/services/catalog.ts';
import { fewTrialsOf } from '../size.ts';

// The suites lower this limit to save time. These verdicts are those of the default.
vi.stubEnv('FENCEPOST_MAX_RENEWAL_LEASE', undefined);

/** The fault that shows the bug of a service. */
const faultOf = (project: string) => (project === 'keywords' ? 'overlap' : 'pause');

describe('service', { timeout: 45 * 60_000 }, () => {
  for (const { project, file, options, exitCode, invariant, cause } of expectedResults()) {
    const result =
      invariant === undefined ? `exits ${exitCode}` : `violates ${invariant} by ${cause}`;

    it(`${[`${project}/${file}`, ...options].join(' ')} ${result}`, async () => {
      const path = join(await buildService(project), file);
      if (invariant === undefined) {
        const { findings } = await expectExit(
          exitCode,
          path,
          ...options,
          ...fewTrialsOf(faultOf(project)),
        );
        expect(findings).toEqual([]);
      } else {
        const { findings, stdout } = await expectExit(exitCode, path, ...options, '--fail-fast');
        const causes = findings
          .filter((finding) => finding.invariant === invariant)
          .map((finding) => finding.cause?.code ?? 'no cause');
        expect([...new Set(causes)], stdout).toEqual([cause]);
      }
    });
  }

  it('ipam/faulty-tolerant.yaml violates lock-renewed with lock.mustRenew', async () => {
    const tolerant = join(await buildService('ipam'), 'faulty-tolerant.yaml');
    const path = withSetting(tolerant, ['lock', 'mustRenew'], true);
    const { findings } = await expectExit(1, path, '--fail-fast');
    expect(findings.find(({ invariant }) => invariant === 'lock-renewed')).toMatchObject({
      fault: 'slow-holder',
      cause: { code: 'not-renewed' },
    });
  });
});
