/** Release plans as an operator on a terminal gets them, who has said that the holder has stopped. */
import { parseText } from '../../../../src/base/domain/text.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { planRelease, type PlanRequest } from '../../../../src/on-call/release/plan.ts';
import { forever } from '../../locks/backend/subject.ts';

export const calm: Omit<PlanRequest, 'ref'> = {
  execute: true,
  expect: undefined,
  interactive: true,
  context: undefined,
  production: undefined,
  confirm: undefined,
  reason: 'INC-4711',
  holdMs: undefined,
  holdOwner: parseText('operator'),
  endSession: false,
  fenceFloor: undefined,
  notify: undefined,
  observe: 'off',
  overrides: new Map(),
  soonMs: 10_000,
};
export const memory = {
  problem: undefined,
  lastReleaseAgoMs: () => undefined,
  releasesWithin: () => 0,
};

export function dialoguePlan(backend: Backend, name: string, request: Partial<PlanRequest> = {}) {
  const ref = { name: parseText(name) };
  return planRelease(
    backend,
    { ...calm, ref, dialogue: true, holderStopped: 'checked', observe: 0, ...request },
    memory,
    forever,
  );
}

/** The guards that require an override. */
export async function objections(...asked: Parameters<typeof dialoguePlan>) {
  return (await dialoguePlan(...asked)).refusedBy.map(({ name }) => name);
}

/** The guards that require the operator's statement about the holder. */
export async function doubts(backend: Backend, name: string, request: Partial<PlanRequest> = {}) {
  const { unanswered } = await dialoguePlan(backend, name, {
    ...request,
    holderStopped: undefined,
  });
  return unanswered.map((guard) => guard.name);
}

/** The guard `format-recognised` of a release with `--convention`. */
export async function formatGuard(backend: Backend, name: string, convention: string) {
  const { guards } = await dialoguePlan(backend, name, {
    ref: { name: parseText(name), convention },
  });
  const guard = guards.find((one) => one.name === 'format-recognised');
  return `${guard?.level} ${guard?.state}`;
}
