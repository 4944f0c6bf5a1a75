/** Runs `fencepost run core` on a generated job, and scores its table. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AppReport } from '../../../../src/chaos/model/app-report.ts';
import { startFencepost } from '../../../helpers/fencepost.ts';
import { writeJob, type LockServers } from './application.ts';
import type { Job } from './job.ts';
import { situations } from './model.ts';
import { isFaultyIn, scoreReport, type Scored } from './score.ts';

export interface Comparison extends Scored {
  /** Unless they agree, it names a folder with the job and the run. */
  readonly summary: string;
}

/** @param failsFast a job that is faulty in the model runs only until its first violation */
export async function compareJob(
  job: Job,
  lockServers: LockServers,
  failsFast = false,
): Promise<Comparison> {
  const columns = lockServers === 1 ? (['pause'] as const) : situations;
  const endsEarly = failsFast && isFaultyIn(job, columns);
  const folder = mkdtempSync(join(tmpdir(), `fencepost-job-${job.seed}-`));
  const file = writeJob(job, lockServers, folder);
  const options = ['--lab', '--output', 'json', '--out', join(folder, 'runs')];
  if (endsEarly) options.push('--fail-fast');
  const { code, stdout, stderr } = await startFencepost(['run', 'core', file, ...options]).ended;
  if (code !== 0 && code !== 1 && code !== 3) throw new Error(`${file}: exit ${code}\n${stderr}`);
  const report = JSON.parse(stdout) as AppReport;
  const scored = scoreReport(job, columns, report, endsEarly);
  const isAgreed = scored.score === 'agreed';
  if (isAgreed) rmSync(folder, { recursive: true });
  const summary = [
    `${scored.score}: seed ${job.seed}, ${scored.isFaulty ? 'faulty' : 'correct'}`,
    job.traits.join('; '),
    `${report.trials.length} trials in ${Math.round(report.tookMs / 1000)}s`,
    ...scored.differences,
    ...(isAgreed ? [] : [folder]),
  ].join(' | ');
  return { ...scored, summary };
}
