/** Crashes a worker by sending SIGKILL to its process group. There is nothing to undo. */
import { z } from 'zod';
import { within } from '../../base/domain/deferred.ts';
import { notApplied } from '../../base/domain/errors.ts';
import { openProcessReader } from '../../base/platform/processes/process-evidence.ts';
import type { Fault, FaultContext } from './fault.ts';
import type { ActiveFault } from '../../chaos/server-faults/fault.ts';
import type { Participant } from './participant.ts';

/**
 * Kills a worker. Tests replace it to verify the evidence.
 * @returns whether the worker was running
 */
export type Killer = (worker: Participant) => Promise<boolean>;

const endsWithinMs = 5000;

/**
 * @param kill replaces the default injector
 * @param withinMs how long to wait for the worker to exit
 */
export function createCrash(
  kill: Killer = (worker) => worker.signal('SIGKILL'),
  withinMs = endsWithinMs,
): Fault {
  return {
    name: 'crash',
    title: 'kill a worker (SIGKILL to its process group)',
    options: z.strictObject({}),
    kind: 'instant',
    silences: true,
    undo: 'nothing to undo',
    begin: (context) => beginCrash(context, kill, withinMs),
  };
}

export const crash: Fault = createCrash();

async function beginCrash(
  { worker, nowNs }: FaultContext,
  kill: Killer,
  withinMs: number,
): Promise<ActiveFault> {
  if (!(await kill(worker))) {
    throw notApplied(`worker ${worker.id} exited before it could be killed`);
  }
  const exit = await within(worker.exit, withinMs);
  const reader = openProcessReader();
  const left = await reader.readGroup(worker.group.pid);
  const evidence = [
    {
      source: 'exit status',
      atNs: nowNs(),
      fact:
        exit === undefined
          ? `still running after ${withinMs} ms`
          : `ended by ${exit.signal ?? `exit code ${exit.code ?? 'unknown'}`}`,
      proves: `worker ${worker.id} was killed`,
      holds: exit?.signal === 'SIGKILL',
    },
    {
      source: reader.source,
      atNs: nowNs(),
      fact: `${left.length} processes of its group are left`,
      proves: `no process of worker ${worker.id} is running`,
      holds: left.length === 0,
    },
  ];
  return { target: worker.id, evidence, end: () => Promise.resolve([]) };
}
