/** Ticks and tasks as units of work, in processes that are kept between trials. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { bonus, causesOf, impatient, keptTrials, ownQueue } from '../../e2e/app/background-work.ts';
import { expectExit } from '../../helpers/app-harness.ts';

const singles = ['--max-pairs', '0', '--jobs', '1'];

it.each([
  ['task', 1],
  ['tick', 0],
])('passes a correct %s in kept processes, without its queue and start-up', async (kind, tasks) => {
  const spec = bonus(`${kind} fixed`, tasks);
  const report = await expectExit(0, spec, '--fault', 'overlap,pause', ...singles);
  const requests = report.trials.map(({ point }) => point.request);
  expect(requests).toContain('INCRBY balance');
  expect(requests.filter((text) => /mq:|replicas/.test(text))).toEqual([]);
  expect(report.gapTexts.join()).toContain('replicas');
  expect(keptTrials(report).length).toBeGreaterThan(report.trials.length / 2);
});

it('prints the ignore line for what only the start-up of a timer writes', async () => {
  const spec = { ...bonus('tick fixed'), invariants: [] };
  const { problems } = await expectExit(3, spec, '--fault', 'overlap', ...singles);
  expect(problems.map(({ hint }) => hint).join()).toMatch(/ignore: \[\W?replicas/);
});

it('watches a timer only once if the file has its period', async () => {
  const spec = bonus('tick');
  const timer = { ...spec, app: { ...spec.app, unit: 'tick', period: '1s', timeout: '5s' } };
  const found = await expectExit(1, timer, '--fault', 'pause', '--fail-fast');
  expect(causesOf(found)).toEqual(['write-after-lease']);
  const baselines = readdirSync(join(found.out, 'latest/baselines'));
  expect(baselines.filter((name) => name.startsWith('warm-up'))).toEqual(['warm-up-ticks']);
});

it('repeats no task that its worker has dropped', async () => {
  const spec = impatient(ownQueue('list deposit drop', '${task}', 20));
  const { findings } = await expectExit(1, spec, '--fault', 'overlap', ...singles);
  expect(findings.find(({ invariant }) => invariant === 'balance')?.cause?.code).toBe(
    'task-dropped',
  );
});
