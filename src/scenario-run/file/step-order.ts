/**
 * Validates the step order before a run. No step may address a parked, paused or dead worker, or
 * resume one that is running.
 */
import type { Step } from '../../chaos/model/scenario.ts';
import type { FileProblem } from '../../base/platform/files/yaml-source.ts';
import type { FindFault } from '../faults/catalog.ts';
import type { Fault } from '../faults/fault.ts';

interface Life {
  /** Step that parked it. */
  parkedBy: string | undefined;
  /** Step and name of the fault that silences it. */
  silencedBy:
    | { readonly id: string; readonly fault: string; readonly forGood: boolean }
    | undefined;
}

/** Appends errors to `problems`. `steps` must be complete, because indexes are file positions. */
export function checkStepOrder(
  steps: readonly Step[],
  findFault: FindFault,
  problems: FileProblem[],
): void {
  const lives = new Map<string, Life>();
  const active = new Map<string, Step & { kind: 'fault' }>();
  for (const [index, step] of steps.entries()) {
    const complain = (message: string, hint?: string): void => {
      problems.push({ path: ['steps', index], message, hint });
    };
    if (step.kind === 'wait') continue;
    if (step.kind === 'end-fault') endFault(step, active, lives, complain);
    else if (step.kind === 'fault')
      beginFault(step, findFault(step.fault), active, lives, complain);
    else workerStep(step, lifeOf(lives, step.worker), complain);
  }
}

type Complain = (message: string, hint?: string) => void;

function lifeOf(lives: Map<string, Life>, worker: string): Life {
  const life = lives.get(worker) ?? { parkedBy: undefined, silencedBy: undefined };
  lives.set(worker, life);
  return life;
}

function workerStep(
  step: Exclude<Step, { kind: 'wait' | 'fault' | 'end-fault' }>,
  life: Life,
  complain: Complain,
): void {
  const { worker } = step;
  if (life.silencedBy !== undefined) {
    const { id, fault, forGood } = life.silencedBy;
    const hint = forGood
      ? 'use another worker'
      : `end the fault first, with the step: - ${fault === 'pause' ? `resume: ${worker}` : `end: ${id}`}`;
    complain(
      `worker ${worker} cannot act: the fault "${fault}" from step ${id} is still active`,
      hint,
    );
  }
  if (step.kind === 'go') {
    if (life.parkedBy === undefined)
      complain(`worker ${worker} is not waiting at a \`park\` point`);
    life.parkedBy = undefined;
    return;
  }
  if (life.parkedBy !== undefined) {
    complain(
      `worker ${worker} cannot act: \`park\` in step ${life.parkedBy} suspended it`,
      `resume it first, with the step: - ${worker}: go`,
    );
  }
  if ('park' in step || ('later' in step && step.later)) life.parkedBy = step.id;
}

function beginFault(
  step: Step & { kind: 'fault' },
  fault: Fault | undefined,
  active: Map<string, Step & { kind: 'fault' }>,
  lives: Map<string, Life>,
  complain: Complain,
): void {
  if (fault?.kind === 'lasting') active.set(step.id, step);
  if (fault?.silences !== true || step.worker === undefined) return;
  const life = lifeOf(lives, step.worker);
  if (life.silencedBy !== undefined) {
    complain(`the fault "${life.silencedBy.fault}" is already active on worker ${step.worker}`);
  }
  life.silencedBy = { id: step.id, fault: step.fault, forGood: fault.kind === 'instant' };
}

function endFault(
  step: Step & { kind: 'end-fault' },
  active: Map<string, Step & { kind: 'fault' }>,
  lives: Map<string, Life>,
  complain: Complain,
): void {
  const began = findBegun(active, step);
  if (began === undefined) {
    complain(
      step.worker === undefined
        ? `no step with the ID "${step.fault}" started a fault`
        : `cannot resume worker ${step.worker}: it is not paused`,
    );
    return;
  }
  active.delete(began.id);
  if (began.worker === undefined) return;
  const life = lifeOf(lives, began.worker);
  if (life.silencedBy?.id === began.id) life.silencedBy = undefined;
}

/** The fault that `step` ends: by the id of its step, or the pause of its worker. */
export function findBegun<T extends Step & { kind: 'fault' }>(
  active: ReadonlyMap<string, T>,
  step: Step & { kind: 'end-fault' },
): T | undefined {
  if (step.worker === undefined) return active.get(step.fault);
  return [...active.values()].find(
    ({ fault, worker }) => fault === step.fault && worker === step.worker,
  );
}
