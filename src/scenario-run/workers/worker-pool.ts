/**
 * Starts each worker in its own process group, so that signals reach its wrappers and children, and
 * Ctrl-C does not reach it directly.
 */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { builtModule } from '../../base/platform/built-module.ts';
import { WorkerProcess } from './worker-process.ts';
import type { InitMessage } from './worker-protocol.ts';
import type { WorkerCommand, WorkerHandle, WorkerPool } from './worker.ts';

const workerMain = fileURLToPath(builtModule('main/entry/worker-main.js'));

const closeGraceMs = 500;

export function createWorkerPool(): WorkerPool {
  const workers = new Set<WorkerProcess>();
  return {
    async start(init, command, readyTimeoutMs, onSpawn): Promise<WorkerHandle> {
      const worker = spawnWorker(init, command);
      const group = await worker.identify();
      workers.add(worker);
      void worker.exit.then(() => workers.delete(worker));
      try {
        await onSpawn?.(group);
        return await worker.begin(init, readyTimeoutMs);
      } catch (error) {
        await worker.close(0);
        throw error;
      }
    },
    async close() {
      await Promise.all([...workers].map((worker) => worker.close(closeGraceMs)));
    },
  };
}

/** Attaches listeners in the same tick, because Node discards unread output when a child exits. */
function spawnWorker(init: InitMessage, command: WorkerCommand): WorkerProcess {
  const argv = command.argv ?? [process.execPath, workerMain];
  const [program] = argv;
  const [executable = program, ...args] = [...(command.launcher ?? []), ...argv];
  const child = spawn(executable, args, {
    detached: true,
    stdio: 'pipe',
    cwd: command.folder,
    env: { ...process.env, ...command.env },
  });
  return new WorkerProcess(init.workerId, program, child, command.argv !== undefined);
}
