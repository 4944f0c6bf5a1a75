/** Measures what a long recording adds to `ls`. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { neverAborted } from '../../src/base/domain/waiting.ts';
import { WatchRecorder } from '../../src/on-call/recordings/recorder.ts';
import { openSummaryWriter } from '../../src/on-call/recordings/summary/summary-writer.ts';
import { applyPoll } from '../../src/on-call/watch/changes.ts';
import { copyMemory, nothingSeen } from '../../src/on-call/watch/observation.ts';
import { identifyCluster, type ClusterIdentity } from '../../src/locks/lineage.ts';
import { openBackend, parseTarget } from '../../src/systems/registry.ts';
import { inspect, lockOf } from '../helpers/looks.ts';
import { compare, type Bench, type Contestant } from './bench.ts';
import { fencepost, measure } from './child.ts';
import { withLab } from './lab.ts';
import { command, fill, hex } from './redis-fill.ts';

const heldLocks = 20;
/** Enough names to fill the summary. */
const recordedLocks = 2000;
const repeat = 7;

const nameOf = (at: number): string => `lock:job${at.toString(36)}:${at}`;

export const recordedListing: Bench = {
  name: 'recording',
  about: 'ls of 20 Redis locks with a recording of a million events, beside ls without one',
  run: ({ sizes, ...options }) =>
    withLab('redis', async ({ target }, port) => {
      const folder = mkdtempSync(join(tmpdir(), 'fencepost-bench-'));
      const file = join(folder, 'locks.jsonl');
      const run = (...args: string[]): string =>
        execFileSync(process.execPath, [options.build.program, ...args, '--target', target], {
          encoding: 'utf8',
          stdio: 'pipe',
        });
      const listing = (name: string, ...flags: string[]): Contestant => ({
        name,
        measure: (build) =>
          measure(fencepost(build, ['ls', '--target', target, ...flags], heldLocks)),
      });
      try {
        options.tell(`recording: writing ${sizes.operations} events`);
        await recordEvents(file, await clusterAt(target), sizes.operations);
        await fill(port, heldLocks, (at) =>
          command('SET', nameOf(at), hex(at) + hex(1), 'EX', '86400'),
        );
        // A real recorder continues the recording, and adds the current holds.
        run('watch', '--record', file, '--for', '20s');
        if (!run('ls', '--recording', file, '-o', 'json').includes('"earlier"'))
          throw new Error('ls did not use the recording');
        return await compare(
          'recording',
          listing('ls'),
          [{ ...listing('ls --recording', '--recording', file), goal: { ratio: 2, peakMib: 150 } }],
          { ...options, runs: options.runs * repeat, tell: () => undefined },
        );
      } finally {
        rmSync(folder, { recursive: true, force: true });
      }
    }),
};

export async function clusterAt(target: string): Promise<ClusterIdentity> {
  const options = { connectTimeoutMs: 5000, requestTimeoutMs: 5000, clientName: 'bench' };
  const backend = await openBackend(parseTarget(target), options);
  return identifyCluster(backend, neverAborted()).finally(() => backend.close());
}

/** Feeds generated polls to the recorder, because a real watch would take ten minutes. */
async function recordEvents(file: string, cluster: ClusterIdentity, count: number): Promise<void> {
  const { target } = cluster;
  const onProblem = (problem: string | undefined): never => {
    throw new Error(`the recording cannot be written: ${problem}`);
  };
  const recorder = await WatchRecorder.open(
    file,
    { tool: 'bench', targets: [target] },
    { onProblem },
  );
  const writer = await openSummaryWriter(file, {
    target,
    pattern: undefined,
    everyMs: 1000,
    onProblem,
  });
  const memory = copyMemory(nothingSeen);
  for (let second = 0; second * recordedLocks < count || second < 3; second++) {
    const locks = Array.from({ length: recordedLocks }, (_, at) =>
      lockOf({ name: nameOf(at), owners: [hex(second) + hex(at)] }),
    );
    const look = inspect(second * 1000, locks, { target });
    const changes = applyPoll(memory, look);
    recorder.add(changes, look.at);
    writer.summarizer.take({ look, changes, cluster });
    await recorder.flush();
  }
  await Promise.all([recorder.close(), writer.close()]);
}
