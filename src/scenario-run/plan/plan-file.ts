/**
 * `plan.json` stores a run's plan and its scenarios, so that one file can replay the run. The same
 * input gives the same file on every machine, except for a custom worker's folder.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../base/domain/json.ts';
import { systemReason, UsageError } from '../../base/domain/errors.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import { changedStepsNotice, currentStepsRevision, currentStepText } from './migrate-plan.ts';
import { planRun, type CellPlan, type MatrixColumn, type RunPlan } from './plan.ts';
import { readTextSync, writtenByPrograms } from '../../base/platform/files/bounded-text.ts';
import type { TargetKind } from '../../base/domain/target.ts';
import type { Shard } from '../../chaos/model/shard.ts';
import { allStatements } from '../../chaos/model/sql-work.ts';
import { redactor } from '../../base/domain/redactor.ts';

/** A scenario with its source text. */
export interface ScenarioSource {
  readonly scenario: Scenario;
  readonly text: string;
  /** Absent in a replay, and for the default work of `core`. */
  readonly file?: string;
  /** The user named it, and not its folder. */
  readonly isNamed?: boolean | undefined;
}

const stepShape = z
  .object({ text: z.string(), undo: z.string().optional() })
  .transform((step) => ({ ...step, currentText: currentStepText(step.text) }));

/** Descriptions that come from fencepost, not from the scenario. They can differ between versions. */
const wordingShape = z.object({
  protocolTitle: z.string(),
  steps: z.array(stepShape).readonly(),
  controls: z.array(z.object({ reason: z.string().optional() })).readonly(),
});
type CellWording = z.output<typeof wordingShape>;

const fileShape = z.object({
  schemaVersion: z.literal(1),
  stepsRevision: z.int().optional(),
  hash: z.string(),
  seed: z.string(),
  repeat: z.int().positive(),
  varySeed: z.boolean().optional(),
  shard: z.object({ index: z.int().positive(), count: z.int().positive() }).optional(),
  cells: z.array(wordingShape).catch([]),
  columns: z.array(
    z.object({ name: z.string(), kind: z.string(), protocol: z.string().optional() }),
  ),
  sources: z.array(
    z.object({
      name: z.string(),
      text: z.string(),
      folder: z.string().optional(),
      file: z.string().optional(),
      named: z.boolean().optional(),
      core: z.literal(true).optional(),
      /** The text lacks secrets, so a replay reads this file. */
      original: z.string().optional(),
    }),
  ),
});

/** The contents of a plan file, for a replay. */
export interface PlayedPlan {
  /** Set if its hash need not match any more. It tells the user why. */
  readonly changeNotice: string | undefined;
  readonly hash: string;
  readonly seed: string;
  readonly repeat: number;
  readonly varySeed: boolean;
  readonly shard?: Shard | undefined;
  readonly columns: readonly MatrixColumn[];
  readonly wording: readonly CellWording[];
  readonly scenarios: readonly ScenarioSource[];
}

/** The text of `plan.json`. */
export function planFileText(
  plan: RunPlan,
  columns: readonly MatrixColumn[],
  sources: readonly ScenarioSource[],
): string {
  const stored = sources.map(({ scenario, text, file, isNamed }) => ({
    name: scenario.name,
    named: isNamed,
    core: scenario.isCore,
    ...storedText(scenario, text, file),
    ...(scenario.worker === undefined ? {} : { folder: scenario.worker.folder }),
    // Its setup files are read again.
    ...(scenario.resource.work && { file: scenario.resource.work.file }),
  }));
  return `${JSON.stringify({ ...printablePlan(plan), stepsRevision: currentStepsRevision, columns, sources: stored }, undefined, 2)}\n`;
}

/** Without the secrets in its statements and commands. Its hash is that of the whole plan. */
export function printablePlan(plan: RunPlan): RunPlan {
  const cells = plan.cells.map(({ ...cell }) => {
    const { statements, workerCommand } = cell;
    if (statements) cell.statements = statements.map((sql) => redactor.statement(sql));
    if (workerCommand) cell.workerCommand = redactor.words(workerCommand);
    return cell;
  });
  return { ...plan, cells };
}

function storedText(
  { invariants, reportOnly, resource, worker }: Scenario,
  text: string,
  file = '',
): Pick<PlanSource, 'text' | 'original'> {
  const probes = [...invariants, ...reportOnly].flatMap(({ probe }) => probe ?? []);
  const statements = [
    ...(resource.work ? allStatements(resource.work).map((one) => one.text) : []),
    ...probes.flatMap((probe) => (probe.kind === 'sql' ? probe.query : [])),
  ];
  const commands = [
    worker?.command.join(' ') ?? '',
    ...probes.map((probe) =>
      'run' in probe ? probe.run.join(' ') : 'url' in probe ? probe.url : '',
    ),
  ];
  const safe = redactor.source(text, statements, commands);
  return safe === text ? { text } : { text: safe, original: file };
}

/** @throws {UsageError} `bad-plan` */
function wholeSource(source: PlanSource): PlanSource {
  const { original } = source;
  if (original === undefined) return source;
  try {
    return { ...source, text: readTextSync(original, writtenByPrograms) };
  } catch (cause) {
    throw new UsageError(
      `the plan lacks the secrets of "${original}", which cannot be read: ${systemReason(cause)}`,
      { code: 'bad-plan', hint: 'repeat the plan in the folder of the original run' },
    );
  }
}

/**
 * Reads a plan file. The caller must verify the hash.
 * @param parse parses a scenario; `file` is the name shown in errors
 * @throws {UsageError} `bad-plan`, or a scenario's validation errors
 */
export function readPlanFile(
  file: string,
  parse: (text: string, file: string) => Scenario,
  kinds: readonly TargetKind[],
): PlayedPlan {
  const parsed = fileShape.safeParse(readJson(file));
  if (!parsed.success || parsed.data.columns.some(({ kind }) => !kinds.includes(kind)))
    throw badPlan(`"${file}" is not a fencepost run plan`);
  const { stepsRevision, hash, seed, repeat, varySeed, shard, columns, sources, cells } =
    parsed.data;
  const scenarios = sources
    .map(wholeSource)
    .map(({ name, text, folder = '.', file: path, original, named, core }) => ({
      text,
      ...(original !== undefined && { file: original }),
      isNamed: named,
      scenario: {
        ...parse(text, path ?? join(folder, `${name}.yaml`)),
        ...(core && { isCore: core }),
      },
    }));
  return {
    changeNotice: changedStepsNotice(
      stepsRevision,
      scenarios.map(({ scenario }) => scenario),
    ),
    hash,
    seed,
    repeat,
    varySeed: varySeed ?? false,
    shard,
    wording: cells,
    columns: columns.map(({ name, kind, protocol }) => ({ name, kind, protocol })),
    scenarios,
  };
}

/** A scenario as stored in a plan. It has a `folder` only if it names a worker command. */
export type PlanSource = z.output<typeof fileShape>['sources'][number];

/** The unparsed scenarios of a plan. Empty if the file is missing or is not a scenario plan. */
export function readPlanSources(file: string): readonly PlanSource[] {
  return existsSync(file) ? (fileShape.safeParse(readJson(file)).data?.sources ?? []) : [];
}

function withWording(cell: CellPlan, { protocolTitle, steps, controls }: CellWording): CellPlan {
  return {
    ...cell,
    protocolTitle,
    steps: cell.steps.map((step, at) => {
      const { text = '', currentText, undo } = steps[at] ?? {};
      // The text is what ties the hash to the scenario, so only an equivalent one is adopted.
      return { ...step, text: currentText === step.text ? text : step.text, undo };
    }),
    controls: cell.controls.map((control, at) => ({ ...control, reason: controls[at]?.reason })),
  };
}

/**
 * Returns `plan` with the file's descriptions, so that a replay keeps its hash in later versions.
 * @throws {UsageError} `bad-plan`: the plan differs in anything else
 */
export function requireSamePlan(
  file: string,
  played: PlayedPlan | undefined,
  plan: RunPlan,
  notify: (message: string) => void,
): RunPlan {
  if (played === undefined) return plan;
  const cells = plan.cells.map((cell, at) => {
    const wording = played.wording[at];
    return wording === undefined ? cell : withWording(cell, wording);
  });
  const stored = planRun(plan, cells, plan.notApplicable);
  if (played.hash === stored.hash) return stored;
  if (played.changeNotice !== undefined) {
    const shards = played.shard ? ' The shards divide the cells differently, so repeat all.' : '';
    notify(played.changeNotice + shards);
    return plan;
  }
  throw new UsageError(`the plan in "${file}" does not match its hash`, {
    code: 'bad-plan',
    hint: 'the plan was edited, or written by another version of fencepost; run the original scenarios instead',
  });
}

function readJson(file: string): unknown {
  let text: string;
  try {
    text = readTextSync(file, writtenByPrograms);
  } catch (cause) {
    throw badPlan(`cannot read the plan "${file}": ${systemReason(cause)}`);
  }
  return parseJson(text);
}

function badPlan(message: string): UsageError {
  return new UsageError(message, {
    code: 'bad-plan',
    hint: 'specify the plan.json file in a run folder',
  });
}
