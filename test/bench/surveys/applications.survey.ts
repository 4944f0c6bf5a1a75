/** Tests each public application to the end, and checks its findings with plain requests. `--write` also writes the page. */
import { createWriteStream, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { applications, installApplication } from '../../programs/applications/catalog.ts';
import { withFindings, withSummary } from '../../programs/applications/page.ts';
import { runPlainRaces } from '../../programs/applications/plain-races.ts';
import { saveResult, testResultOf } from '../../programs/applications/results.ts';
import { startFencepost } from '../../helpers/fencepost.ts';

// Vitest sets these, and applications read them.
for (const name of ['BASE_URL', 'MODE', 'DEV', 'PROD', 'TEST', 'NODE_ENV'])
  vi.stubEnv(name, undefined);

describe.each(applications.map((one) => [one.name, one] as const))(
  '%s',
  { timeout: 90 * 60_000 },
  (name, application) => {
    const { file, findings } = application;

    it('is tested to the end', async () => {
      const { folder, env } = await installApplication(name);
      const out = join(folder, 'fencepost-runs');
      const args = ['test', join(folder, file), '--lab', '--out', out];
      const { child, ended } = startFencepost(args, env);
      const log = createWriteStream(join(folder, 'output.txt'));
      for (const stream of [child.stdout, child.stderr]) stream?.pipe(log, { end: false });
      const { code, stderr } = await ended.finally(() => log.end());
      expect(code, stderr.slice(-2000)).toBeOneOf([0, 1, 3]);
      const result = testResultOf(
        JSON.parse(readFileSync(join(out, 'latest/run.json'), 'utf8')) as AppReport,
      );
      saveResult(name, 'test', result);
      expect(result.undecided).toEqual([]);
      expect(result.limited).toEqual([]);
      // A violated pair may also have an inconclusive trial.
      expect(result.problems.filter((one) => !one.startsWith('invariant-unchecked'))).toEqual([]);
      expect(new Set(result.violated)).toEqual(new Set(findings.flatMap(({ pairs }) => pairs)));
    });

    const races = findings.filter(({ explained }) => explained === undefined);
    if (races.length === 0) return;

    it('has its races without fencepost', async () => {
      const counts = await runPlainRaces(application, await installApplication(name));
      saveResult(name, 'races', counts);
      for (const race of races) {
        expect(counts[race.name]?.wrongInTurn, race.name).toBe(0);
        expect(counts[race.name]?.wrong !== 0, race.name).toBe(race.kind !== 'false-alarm');
      }
    });
  },
);

it.runIf(process.env.WRITE_PAGE === '1')('writes the page from the saved results', async () => {
  for (const [file, render] of [
    ['docs/results/public-applications.md', withSummary],
    ['test/programs/applications/FINDINGS.md', withFindings],
  ] as const) {
    const page = await render(readFileSync(file, 'utf8'));
    for (const { title } of applications) expect(page).toContain(title);
    writeFileSync(file, page);
  }
});
