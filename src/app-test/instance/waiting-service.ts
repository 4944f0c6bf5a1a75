/** Recognizes a service that was declared as a job. Only the timeout tells it from a job that waits. */
import { listeningPorts } from '../../base/platform/processes/connections.ts';
import { readProcesses } from '../../base/platform/processes/pause-evidence.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Instance } from './instance.ts';

/** Between two checks of whether a job only listens on a port. */
const listenerPollMs = 1000;
/** The processor time that an idle job uses between those checks. With more, it is still starting. */
const maxIdleCpuMs = 30;

interface ServiceWatch {
  /** Warns on the progress line while the job only listens. */
  readonly poll: () => Promise<void>;
  /** Adds the remedy to the problem of a job that still listened when it timed out. */
  explain(problem: Inconclusive): Inconclusive;
}

export function watchForService(
  { file: { app }, onProgress }: Testbed,
  { program, valve: { trace }, startedMs }: Instance,
): ServiceWatch {
  let last = { atMs: startedMs, cpuMs: 0 };
  let port: number | undefined;
  const isWaiting = (): boolean =>
    app.mode === 'job' &&
    program.ended === undefined &&
    !trace.exchanges.some(({ lockEffect }) => lockEffect);
  return {
    async poll() {
      const atMs = performance.now();
      if (atMs - last.atMs < listenerPollMs || trace.inFlight.size > 0 || !isWaiting()) return;
      const pids = program.pids();
      const processes = await readProcesses(pids.map((pid) => ({ pid })));
      const cpuMs = processes.reduce((sum, one) => sum + one.cpuMs, 0);
      const isIdle = trace.progressMs < last.atMs && cpuMs - last.cpuMs <= maxIdleCpuMs;
      last = { atMs, cpuMs };
      port ??= isIdle ? listeningPorts(pids)?.[0] : undefined;
      if (port !== undefined)
        onProgress(`the job waits on port ${port}; if it is a service, set "mode: service"`);
    },
    explain(problem) {
      if (port === undefined || !isWaiting()) return problem;
      return new Inconclusive(
        problem.problem.code,
        `the program looks like a service, not a job: it listened on port ${port} until app.timeout`,
        'Add "mode: service" and "trigger: POST /path" under "app", and "PORT: ${port}" under app.env. For a job that waits, raise app.timeout.',
      );
    },
  };
}
