/** `checklist --collect` continues with the trials that an earlier run has finished. */
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { stringify } from 'yaml';
import type { ChecklistReport } from '../../../src/release-gate/model/checklist.ts';
import { pointIds } from '../../../src/locks/model/audit/point-ids.ts';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { fencepost, inShell, program, start } from '../../helpers/fencepost.ts';
import { fixture, mailer, scratchFolder } from '../../helpers/app-harness.ts';

/** With HANG, the second trial does not end, so the test is still running when it is killed. */
const hangsOnRequest =
  '[ -n "$HANG" ] && grep -qs outcome fencepost-runs/*/finished-trials.jsonl && sleep 600; exec "$0" "$@"';

async function signedProject(variants: string) {
  const folder = scratchFolder();
  const env = { XDG_STATE_HOME: join(scratchFolder(), 'state') };
  const runs = join(folder, 'fencepost-runs');
  const command = ['sh', '-c', hangsOnRequest, process.execPath, fixture('mailer.js')];
  const app = { command: [...command, ...variants.split(' ')], maxPause: '1s' };
  const spec = mailer(variants, { app, env: { LEASE_MS: 600_000 } });
  writeFileSync(join(folder, 'fencepost.app.yaml'), stringify(spec));
  const answers = pointIds.map((id) => `--answer ${id}=reviewed`).join(' ');
  const init = `checklist init --service mail --for redis --who Mail --expires 2099-01-01 ${answers}`;
  expect(await inShell(`cd '${folder}' && fencepost ${init}`, env)).toMatchObject({ code: 0 });
  const startChecklist = (args: readonly string[], more: Record<string, string> = {}) =>
    start(
      'sh',
      ['-c', 'cd "$0" && exec "$@"', folder, process.execPath, program, 'checklist', ...args],
      { ...env, ...more },
    );
  const checklist = async (exitCode: number, ...args: string[]) => {
    const { code, stdout, stderr } = await startChecklist(args).ended;
    expect(code, stdout + stderr).toBe(exitCode);
    return stdout;
  };
  const latest = () => JSON.parse(readFileSync(join(runs, 'latest/run.json'), 'utf8')) as AppReport;
  return { folder, env, runs, startChecklist, checklist, latest };
}

/** The IDs in the complete lines of the only run. */
function finishedIds(runs: string): readonly string[] {
  const [run = ''] = existsSync(runs) ? readdirSync(runs) : [];
  const file = join(runs, run, 'finished-trials.jsonl');
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(1, -1) : [];
  return lines.map((line) => /"report":\{"id":"([^"]+)"/.exec(line)?.[1] ?? '');
}

const collect = ['--collect', '--tests-only', '--jobs', '1'];

test('after SIGKILL, only the missing trials run, until the code changes', async () => {
  const { folder, env, runs, startChecklist, checklist, latest } = await signedProject('');
  const killed = startChecklist(collect, { HANG: '1' });
  await vi.waitUntil(() => finishedIds(runs).length > 0, { timeout: 120_000 });
  killed.child.kill('SIGKILL');
  await killed.ended;
  const finished = finishedIds(runs);
  await fencepost(['heal'], env);

  expect(await checklist(0, ...collect)).toContain(
    'The tests of mail passed. The deployment was not audited',
  );
  const { trials } = latest();
  const saved = trials.filter(({ savedBy }) => savedBy !== undefined);
  expect(saved.map(({ id }) => id).sort()).toEqual(finished.toSorted());
  expect(readdirSync(join(runs, 'latest/trials'))).toHaveLength(trials.length - saved.length);
  expect(saved.filter(({ record = '' }) => !existsSync(`${runs}/latest/${record}`))).toEqual([]);

  // Without the audit, the same results are no "Ship".
  const report = JSON.parse(await checklist(0, '--tests-only', '-o', 'json')) as ChecklistReport;
  expect(report).toMatchObject({ verdict: 'unanswered', testsVerdict: 'passed' });
  await checklist(3);

  appendFileSync(join(folder, 'settings.json'), '{}');
  await checklist(3, '--tests-only');
  await checklist(0, ...collect);
  expect(latest().trials.filter(({ savedBy }) => savedBy !== undefined)).toEqual([]);
});

test('a violation fails the tests, and no test is no pass', async () => {
  const { checklist } = await signedProject('flag no-key');
  expect(await checklist(3, '--tests-only')).toContain('The tests of mail are incomplete');
  expect(await checklist(1, ...collect)).toContain('The tests of mail failed');
  await checklist(2, '--tests-only', '--audit', 'audit.json');
});
