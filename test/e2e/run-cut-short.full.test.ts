/** An interrupted run rolls back its faults and saves its history. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { z } from 'zod';
import { fencepost, startFencepost } from '../helpers/fencepost.ts';
import { until } from '../helpers/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'fencepost-cut-short-'));
const env = { XDG_STATE_HOME: folder };
const journals = join(folder, 'fencepost', 'journals');
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const judged = z.object({
  histories: z.tuple([
    z.object({
      verdict: z.string(),
      results: z.array(z.object({ verdict: z.string(), note: z.string() })),
    }),
  ]),
});

test.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)(
  'a run interrupted by %s saves a history that checks as inconclusive',
  async (signal) => {
    const out = join(folder, signal);
    const { child, ended } = startFencepost(
      ['run', 'paused-holder-resumes', '--lab', '--no-controls', '--out', out],
      env,
    );
    await until('a worker is stopped', () => journalText().includes('stopped by SIGSTOP'));
    child.kill(signal);
    const ran = await ended;
    expect(ran.code, ran.stderr).toBe(130);
    expect(readdirSync(journals)).toEqual([]);

    const report = await fencepost(['report', '--out', out], env);
    expect(report.stdout).toMatch(/1 {2}acquired \S+ \(token 1\)$/m);
    expect(report.stdout).toMatch(/^interrupted; everything was undone/m);
    const check = ['check', join(out, 'latest', 'history.jsonl'), '-o', 'json'];
    const { stdout, code } = await fencepost(check, env);
    expect(code).toBe(3);
    const [{ verdict, results }] = judged.parse(JSON.parse(stdout)).histories;
    expect(verdict).toBe('inconclusive');
    expect(results[0]?.note).toMatch(/^the run was interrupted \(interrupted\)/);
    expect(results.map((one) => one.verdict)).not.toContain('held');
  },
);

function journalText(): string {
  if (!existsSync(journals)) return '';
  return readdirSync(journals)
    .map((name) => readFileSync(join(journals, name), 'utf8'))
    .join('');
}
