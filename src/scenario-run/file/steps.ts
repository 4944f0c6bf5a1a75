/**
 * The compact step syntax: `- A: acquire`, `- A: { close-order: o-42, park: before-send }`,
 * `- pause: A`, `- wait: { lock: absent, within: 2x lease }`; each with `id` and `expect` if wanted.
 */
import { z } from 'zod';
import type { Step, StepExpectation } from '../../chaos/model/scenario.ts';
import { parseSpan } from '../../base/domain/span.ts';
import { businessActions, parkPoints, type BusinessAction } from '../workers/worker-protocol.ts';
import { checkShape, entriesOf, spanShape, unknownWord } from '../../base/platform/files/shapes.ts';
import type { Path, FileProblem } from '../../base/platform/files/yaml-source.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { isWorkStep, parseWorkStep } from './work-step.ts';
import { type Draft, stepId } from './step-ids.ts';

/** Step keywords, which cannot be worker names. */
export function stepWords({ faultNames }: ChaosCatalog): readonly string[] {
  return ['wait', 'resume', 'end', 'id', 'expect', ...faultNames];
}

export const lockVerbs = ['acquire', 'renew', 'confirm', 'release', 'go'] as const;
type LockVerb = (typeof lockVerbs)[number];

export const expectation = z.strictObject({
  outcome: z.enum(['ok', 'fail', 'unknown']).optional(),
  code: z.string().optional(),
  accepted: z.boolean().optional(),
});

const workerName = z.string();
const name = z.string().min(1).max(200);
export const lockName = z.string().regex(/^[\w./:-]{1,120}$/, 'use only letters, digits and ._/:-');
export const waitShape = z.strictObject({
  lock: z.enum(['absent', 'held-by', 'free-or-other']),
  worker: workerName.optional(),
  within: spanShape,
  cause: z.enum(['expired', 'any']).optional(),
});
const businessKeys = {
  'close-order': name.optional(),
  'pay-order': name.optional(),
  'release-stock': name.optional(),
  write: name.optional(),
  effect: name.optional(),
  'claim-task': name.optional(),
  checkpoint: name.optional(),
  enqueue: name.optional(),
  relay: name.optional(),
} satisfies Record<BusinessAction, unknown>;
export const faultHead = z.strictObject({ worker: workerName, lifetime: spanShape.optional() });
export const actionShape = z.strictObject({
  do: z.enum(lockVerbs).optional(),
  wait: spanShape.optional(),
  later: z.boolean().optional(),
  optional: z.boolean().optional(),
  lock: lockName.optional(),
  ...businessKeys,
  park: z.enum(parkPoints).optional(),
  operation: name.optional(),
  value: z.string().max(10_000).optional(),
  'self-check': z.boolean().optional(),
  bypass: z.boolean().optional(),
});

export interface StepNames {
  readonly catalog: ChaosCatalog;
  readonly workers: readonly string[];
  /** With the user's own statements: the values that `work` accepts. */
  readonly stops?: readonly string[] | undefined;
  /** Line of a step, for messages at run time. */
  readonly lineOf: (path: Path) => number;
}

/** Parses the steps. Omits invalid ones and appends their errors to `problems`. */
export function parseSteps(
  raw: readonly unknown[],
  names: StepNames,
  problems: FileProblem[],
): readonly Step[] {
  const steps: Step[] = [];
  const taken = new Set<string>();
  for (const [index, value] of raw.entries()) {
    const path = ['steps', index];
    const draft = parseStep(value, path, names, problems);
    if (draft === undefined) continue;
    const id = stepId(value, draft, taken, path, problems);
    taken.add(id);
    steps.push({ ...draft, id, line: names.lineOf(path) });
  }
  return steps;
}

function parseStep(
  raw: unknown,
  path: Path,
  names: StepNames,
  problems: FileProblem[],
): Draft | undefined {
  const entries = entriesOf(raw);
  if (entries === undefined) {
    problems.push({ path, message: 'a step must be a mapping', hint: 'such as `- A: acquire`' });
    return undefined;
  }
  const head = headOf(entries, path, names, problems);
  if (head === undefined) return undefined;
  const [key, value] = head;
  const at = { path: [...path, key], names, problems };
  const draft = names.workers.includes(key)
    ? workerStep(key, value, at)
    : (otherSteps[key] ?? faultStep)(value, at, key);
  const expect = readExpectation(entries, path, problems);
  if (draft === undefined || expect === undefined) return draft;
  if (hasReply(draft)) return { ...draft, expect };
  const message =
    '`expect` is allowed only in a step that a worker performs, such as `- A: acquire`';
  problems.push({ path: [...path, 'expect'], atKey: true, message });
  return undefined;
}

/** Returns the entry that names the step's action. */
function headOf(
  entries: readonly (readonly [string, unknown])[],
  path: Path,
  names: StepNames,
  problems: FileProblem[],
): readonly [string, unknown] | undefined {
  const known = [...names.workers, ...stepWords(names.catalog)];
  const heads = entries.filter(([key]) => key !== 'id' && key !== 'expect');
  const unknown = heads.filter(([key]) => !known.includes(key));
  for (const [key] of unknown) {
    problems.push({
      path: [...path, key],
      atKey: true,
      ...unknownWord(key, known, 'unknown worker or fault'),
    });
  }
  if (unknown.length > 0) return undefined;
  if (heads.length === 1) return heads[0];
  const message =
    heads.length === 0 ? 'this step has no action' : 'a step must have exactly one action';
  problems.push({ path, message, hint: 'write one worker, fault or `wait` per step' });
  return undefined;
}

type ReplyDraft = Exclude<Draft, { kind: 'fault' | 'end-fault' | 'wait' }>;

function hasReply(draft: Draft): draft is ReplyDraft {
  return draft.kind !== 'fault' && draft.kind !== 'end-fault' && draft.kind !== 'wait';
}

interface At {
  readonly path: Path;
  readonly names: StepNames;
  readonly problems: FileProblem[];
}

function workerStep(worker: string, value: unknown, at: At): Draft | undefined {
  const verb = lockVerbs.find((known) => known === value);
  if (verb !== undefined) return { kind: verb, worker };
  const { stops } = at.names;
  if (stops !== undefined && isWorkStep(value)) return parseWorkStep(worker, value, stops, at);
  if (typeof value === 'string') {
    const known = [...lockVerbs, ...(stops === undefined ? businessActions : ['work'])];
    at.problems.push({ path: at.path, ...unknownWord(value, known, 'unknown worker action') });
    return undefined;
  }
  const parsed = checkShape(actionShape, value, at.path, at.problems);
  if (parsed === undefined) return undefined;
  const actions = businessActions.filter((action) => parsed[action] !== undefined);
  const [action, more] = actions;
  if (more !== undefined || (action === undefined) === (parsed.do === undefined)) {
    const hint = `one of do, ${businessActions.join(', ')}`;
    at.problems.push({
      path: at.path,
      message: 'a worker step must have exactly one action',
      hint,
    });
    return undefined;
  }
  if (parsed.do !== undefined) return lockStep(worker, parsed.do, parsed, at);
  if (action === undefined) return undefined;
  refuseLockKeys(parsed, [], at);
  return { kind: 'business', worker, action, subject: String(parsed[action]), ...details(parsed) };
}

/** Returns the optional fields that a business step sets. */
function details(
  parsed: z.output<typeof actionShape>,
): Omit<Step & { kind: 'business' }, 'id' | 'line' | 'kind' | 'worker' | 'action' | 'subject'> {
  return {
    ...(parsed.park === undefined ? {} : { park: parsed.park }),
    ...(parsed.operation === undefined ? {} : { operation: parsed.operation }),
    ...(parsed.value === undefined ? {} : { value: parsed.value }),
    ...(parsed['self-check'] === undefined ? {} : { selfCheck: parsed['self-check'] }),
    ...(parsed.bypass === undefined ? {} : { bypass: parsed.bypass }),
  };
}

interface LockDetails {
  readonly wait?: z.output<typeof spanShape> | undefined;
  readonly later?: boolean | undefined;
  readonly optional?: boolean | undefined;
  readonly lock?: string | undefined;
  readonly park?: string | undefined;
}

/** Reports the lock operation keys that are not in `allowed`. */
function refuseLockKeys(details: LockDetails, allowed: readonly string[], at: At): void {
  for (const key of ['wait', 'later', 'optional', 'lock'] as const) {
    if (details[key] === undefined || allowed.includes(key)) continue;
    const message =
      key === 'lock'
        ? '`lock` is allowed only with acquire and release'
        : `\`${key}\` is allowed only with acquire`;
    at.problems.push({ path: [...at.path, key], atKey: true, message });
  }
}

function lockStep(worker: string, verb: LockVerb, details: LockDetails, at: At): Draft {
  const { wait, later, lock, park } = details;
  refuseLockKeys(details, lockKeys[verb] ?? [], at);
  if (verb === 'go') return { kind: 'go', worker };
  const parked = {
    ...(park === undefined ? {} : { park }),
    ...(lock === undefined ? {} : { lock }),
  };
  if (verb !== 'acquire') return { kind: verb, worker, ...parked };
  return {
    kind: verb,
    worker,
    ...parked,
    ...(wait === undefined ? {} : { wait }),
    ...(later === undefined ? {} : { later }),
    ...(details.optional === true && { optional: true }),
  };
}

const lockKeys: Readonly<Partial<Record<LockVerb, readonly string[]>>> = {
  acquire: ['wait', 'later', 'optional', 'lock'],
  release: ['lock'],
};

type OtherStep = (value: unknown, at: At, key: string) => Draft | undefined;

const otherSteps: Readonly<Record<string, OtherStep>> = {
  wait(value, at) {
    const parsed = checkShape(waitShape, value, at.path, at.problems);
    if (parsed === undefined) return undefined;
    const { lock, worker, within, cause } = parsed;
    if (worker !== undefined) needWorker(worker, [...at.path, 'worker'], at);
    if ((lock === 'absent') !== (worker === undefined)) {
      const message = `${lock} ${worker === undefined ? 'requires a worker' : 'does not take a worker'}`;
      at.problems.push({ path: at.path, message });
    }
    return {
      kind: 'wait',
      until: lock,
      within,
      cause: cause ?? (lock === 'held-by' ? 'any' : 'expired'),
      ...(worker === undefined ? {} : { worker }),
    };
  },
  resume(value, at) {
    const worker = needWorker(value, at.path, at);
    return worker === undefined ? undefined : { kind: 'end-fault', fault: 'pause', worker };
  },
  end(value, at) {
    if (typeof value === 'string') return { kind: 'end-fault', fault: value };
    at.problems.push({
      path: at.path,
      message: '`end` requires the ID of the step that started the fault',
    });
    return undefined;
  },
};

function faultStep(value: unknown, at: At, key: string): Draft | undefined {
  const fault = at.names.catalog.findFault(key);
  if (fault === undefined) return undefined;
  const { worker: who, lifetime: span, ...rest } = fields(value);
  const head = checkShape(faultHead, { worker: who, lifetime: span }, at.path, at.problems);
  const options = checkShape(fault.options, rest, at.path, at.problems);
  if (head === undefined || options === undefined) return undefined;
  const place = typeof value === 'string' ? at.path : [...at.path, 'worker'];
  const worker = needWorker(head.worker, place, at);
  if (worker === undefined) return undefined;
  const lifetime = head.lifetime ?? parseSpan('3x lease');
  return { kind: 'fault', fault: key, worker, options: plainOptions(options), lifetime };
}

/** `pause: A` means `pause: { worker: A }`. */
function fields(value: unknown): Readonly<Record<string, unknown>> {
  const entries = entriesOf(value);
  return entries === undefined ? { worker: value } : Object.fromEntries(entries);
}

function plainOptions(
  options: Readonly<Record<string, unknown>>,
): Readonly<Record<string, string | number | boolean>> {
  const plain: Record<string, string | number | boolean> = {};
  for (const [key, value] of Object.entries(options)) {
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') {
      plain[key] = value;
    }
  }
  return plain;
}

function needWorker(value: unknown, path: Path, at: At): string | undefined {
  if (typeof value === 'string' && at.names.workers.includes(value)) return value;
  if (typeof value === 'string') at.problems.push({ path, ...unknownWorker(value, at.names) });
  else
    at.problems.push({
      path,
      message: 'this step requires the name of a worker from `workers`',
      hint: at.names.workers.join(', '),
    });
  return undefined;
}

function unknownWorker(worker: string, names: StepNames): Omit<FileProblem, 'path'> {
  return {
    message: `there is no worker "${worker}"`,
    hint: `workers: ${names.workers.join(', ')}`,
  };
}

function readExpectation(
  entries: readonly (readonly [string, unknown])[],
  path: Path,
  problems: FileProblem[],
): StepExpectation | undefined {
  const entry = entries.find(([key]) => key === 'expect');
  if (entry === undefined) return undefined;
  const parsed = checkShape(expectation, entry[1], [...path, 'expect'], problems);
  if (parsed === undefined) return undefined;
  return {
    ...(parsed.outcome === undefined ? {} : { outcome: parsed.outcome }),
    ...(parsed.code === undefined ? {} : { code: parsed.code }),
    ...(parsed.accepted === undefined ? {} : { accepted: parsed.accepted }),
  };
}
