/** Gives each step of a scenario its ID. */
import type { Step } from '../../chaos/model/scenario.ts';
import type { Path, FileProblem } from '../../base/platform/files/yaml-source.ts';

/** A step before it has its id. */
export type Draft = Step extends infer S
  ? S extends Step
    ? Omit<S, 'id' | 'line'>
    : never
  : never;

const idShape = /^[\w.-]{1,60}$/;

export function stepId(
  raw: unknown,
  draft: Draft,
  taken: ReadonlySet<string>,
  path: Path,
  problems: FileProblem[],
): string {
  const customId = typeof raw === 'object' && raw !== null && 'id' in raw ? raw.id : undefined;
  if (customId !== undefined) {
    const at = { path: [...path, 'id'] };
    if (typeof customId !== 'string' || !idShape.test(customId)) {
      problems.push({
        ...at,
        message: 'a step id can contain only letters, digits, ".", "-" and "_"',
      });
    } else if (taken.has(customId))
      problems.push({ ...at, message: `the id "${customId}" is already used` });
    else return customId;
  }
  const base = defaultId(draft);
  for (let number = 1; ; number += 1) {
    const id = number === 1 ? base : `${base}-${number}`;
    if (!taken.has(id)) return id;
  }
}

function defaultId(draft: Draft): string {
  const who = 'worker' in draft ? `${draft.worker}-` : '';
  switch (draft.kind) {
    case 'business':
      return `${who}${draft.isWork === true ? 'work' : draft.action}`;
    case 'fault':
      return `${who}${draft.fault}`;
    case 'end-fault':
      return `${who}end-${draft.fault}`;
    case 'wait':
      return `${who}wait-${draft.until}`;
    case 'acquire':
    case 'renew':
    case 'confirm':
    case 'release':
    case 'go':
      return `${who}${draft.kind}`;
  }
}
