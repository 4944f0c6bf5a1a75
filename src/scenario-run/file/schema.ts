/**
 * Parses and validates scenario files. One error lists all problems with their line and column.
 * Unknown names are rejected, with the nearest known name as a hint.
 */
import { dirname } from 'node:path';
import { z } from 'zod';
import { UsageError } from '../../base/domain/errors.ts';
import { kindOfTestFile } from '../../chaos/model/file-kinds.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';
import { type AcceptRule, type Scenario, invariantId } from '../../chaos/model/scenario.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import { mutationRoles } from '../../chaos/protocol/protocol.ts';
import { parseInvariants, type InvariantNames } from './invariants.ts';
import { policyInvariant, policyShape, policySpecs } from './policy.ts';
import { checkStepOrder } from './step-order.ts';
import {
  addressesShape,
  checkShape,
  memberOf,
  waitShape,
  unknownWord,
} from '../../base/platform/files/shapes.ts';
import { lockName, parseSteps, stepWords } from './steps.ts';
import { workerMutations } from '../workers/worker-mutations.ts';
import {
  problemsError,
  readYaml,
  type FileKind,
  type Path,
  type FileProblem,
} from '../../base/platform/files/yaml-source.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { noLockControl, stopNames, type SqlWork } from '../../chaos/model/sql-work.ts';
import { checkSqlScenario, sqlResourceShape, toSqlWork } from './sql-resource.ts';
import { statementFaults } from '../../chaos/fault-table/table.ts';

const scenarioFile: FileKind = {
  code: 'bad-scenario',
  consequence: 'nothing was run',
  meant: { renew: 'off' },
};
const maxSteps = 200;

/** Mutations of the resource, each with the accept rule that it sets. */
const resourceMutations = {
  'resource-accepts-any': 'any',
  'resource-wants-greater': 'greater',
} as const satisfies Readonly<Record<string, AcceptRule>>;
const controlRoles = [
  'resource-accepts-any',
  'resource-wants-greater',
  ...workerMutations,
  ...mutationRoles,
] as const;

/** Returns the accept rule of a resource mutation, or undefined for other mutations. */
export function brokenRule(mutation: string | undefined): AcceptRule | undefined {
  return new Map<string, AcceptRule>(Object.entries(resourceMutations)).get(mutation ?? '');
}

const verdict = z.enum(['held', 'violated', 'not-exercised', 'inconclusive']);
const word = z.string().min(1).max(200);
/** An expected violation requires a reason. `targets` limits it to some kinds of target. */
const reasoned = z.strictObject({
  verdict,
  because: word,
  targets: z.array(z.string()).optional(),
});
const workerName = z
  .string()
  .regex(
    /^[A-Za-z][\w-]{0,30}$/,
    'a worker name must start with a letter, and can contain only letters, digits, "-" and "_"',
  );

const workerShape = z.strictObject({
  command: z.tuple([z.string().min(1)], z.string()),
  targets: z.array(z.string()).optional(),
  allowAddresses: addressesShape.optional(),
  refuseAddresses: addressesShape.optional(),
});

export const fileShape = z.strictObject({
  name: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{0,60}$/, 'use only lower-case letters, digits and "-"'),
  title: word,
  version: z.literal(1),
  seed: z.union([z.string().max(100), z.int()]).optional(),
  protocol: word.toLowerCase(),
  lock: z.strictObject({
    name: lockName,
    lease: waitShape,
    renew: z.union([z.literal('off'), waitShape]).optional(),
    renewals: z.int().positive().optional(),
    fence: z.literal('resource').optional(),
  }),
  resource: z.strictObject({
    kind: z.enum(['orders', 'stock', 'effects', 'tasks', 'sql']),
    accept: z.enum(['greater', 'greater-or-equal', 'any']).optional(),
    stock: z.literal('apart').optional(),
  }),
  policy: policyShape.optional(),
  workers: z.array(workerName).min(1).max(64),
  worker: workerShape.optional(),
  limits: z.strictObject({ run: waitShape.optional(), fault: waitShape.optional() }).optional(),
  steps: z.array(z.unknown()).min(1).max(maxSteps),
  invariants: z.array(z.unknown()).min(1).max(100),
  'report-only': z.array(z.unknown()).max(100).optional(),
  controls: z
    .array(z.strictObject({ mutate: z.enum(controlRoles), expect: z.record(word, verdict) }))
    .max(20)
    .optional(),
  expect: z.record(word, z.union([verdict, reasoned])).optional(),
});
export const sqlFileShape = fileShape.extend({
  title: word.default('Your statements under the lock'),
  resource: sqlResourceShape(),
  workers: fileShape.shape.workers.default(['A', 'B']),
  steps: fileShape.shape.steps.optional(),
  faults: z.array(z.string()).optional(),
});
type File = z.output<typeof fileShape> | z.output<typeof sqlFileShape>;

function shapeOf(value: unknown, { kinds, customFaultNames = [] }: ChaosCatalog): z.ZodType<File> {
  const targets = z.array(z.enum(kinds)).min(1).optional();
  const worker = workerShape.extend({ targets }).optional();
  const resource = memberOf(value, 'resource');
  const isSql = memberOf(resource, 'kind') === 'sql' || memberOf(resource, 'work') !== undefined;
  const faults = z
    .array(z.enum([...statementFaults, ...customFaultNames]))
    .min(1)
    .optional();
  const expect = z.record(word, z.union([verdict, reasoned.extend({ targets })])).optional();
  if (!isSql) return fileShape.extend({ worker, expect });
  const { lock } = fileShape.shape;
  return sqlFileShape.extend({
    worker,
    expect,
    faults,
    resource: sqlResourceShape(memberOf(resource, 'work')),
    lock: /^none$/i.test(String(memberOf(value, 'protocol')))
      ? lock.default({ name: 'none', lease: 2000 })
      : lock,
  });
}

/**
 * Parses and validates the text of a scenario file.
 * @param file the path shown in errors; a custom worker runs in its folder
 * @throws {InputFileError} with every error found, each with line and column
 */
export function parseScenario(
  text: string,
  file: string,
  known: InvariantNames,
  catalog: ChaosCatalog,
): Scenario {
  if (kindOfTestFile(text) === 'application') {
    throw new UsageError(`"${file}" is an application file, not a scenario`, {
      code: scenarioFile.code,
      hint: `Run it with: fencepost run core ${shellQuote(file)} --lab, or fencepost test ${shellQuote(file)} --lab`,
    });
  }
  const source = readYaml(text, file, scenarioFile);
  const problems: FileProblem[] = [];
  const stop = (): never => {
    throw problemsError(problems, source, scenarioFile);
  };
  const parsed = checkShape(shapeOf(source.value, catalog), source.value, [], problems);
  if (parsed === undefined) return stop();
  checkWorkers(parsed.workers, stepWords(catalog), problems);
  const lineOf = (path: Path): number => source.positionOf(path).line;
  const sql = 'work' in parsed.resource ? parsed.resource : undefined;
  const stops = sql && stopNames(sql.work);
  const steps = parseSteps(
    parsed.steps ?? [],
    { workers: parsed.workers, stops, lineOf, catalog },
    problems,
  );
  if (problems.length === 0) checkStepOrder(steps, catalog.findFault, problems);
  const folder = dirname(file);
  // Policies are declared under `policy`, not in the invariant lists.
  const listed = Object.fromEntries(
    Object.entries(known).filter(([name]) => name !== policyInvariant),
  );
  const listOf = (list: 'invariants' | 'report-only'): readonly InvariantSpec[] =>
    parseInvariants(parsed[list] ?? [], { list, folder }, listed, problems);
  const invariants = [...listOf('invariants'), ...policySpecs(parsed.policy)];
  const reportOnly = listOf('report-only');
  checkCustomNames([...invariants, ...reportOnly], problems);
  checkExpectations(parsed, [...invariants, ...reportOnly], problems);
  if (sql !== undefined) checkSqlScenario(parsed, invariants, problems);
  if (problems.length > 0) return stop();
  const scenario = assemble({ ...parsed, folder }, steps, invariants, reportOnly);
  if (sql === undefined) return scenario;
  return withWork(
    scenario,
    toSqlWork(parsed, sql, source, { invariants, 'report-only': reportOnly }),
  );
}

function withWork(scenario: Scenario, work: SqlWork): Scenario {
  const controls = [...scenario.controls, { mutate: noLockControl, expect: {} }];
  return { ...scenario, resource: { ...scenario.resource, work }, controls };
}

function assemble(
  file: Omit<File, 'resource'> &
    Pick<z.output<typeof fileShape>, 'resource'> & { readonly folder: string },
  steps: Scenario['steps'],
  invariants: readonly InvariantSpec[],
  reportOnly: readonly InvariantSpec[],
): Scenario {
  const { name, title, protocol, lock, resource, workers, limits } = file;
  return {
    name,
    title,
    seed: file.seed === undefined ? undefined : String(file.seed),
    protocol,
    lock: {
      name: lock.name,
      leaseMs: lock.lease,
      renewEveryMs: lock.renew === 'off' ? undefined : lock.renew,
      renewals: lock.renewals,
      fence: lock.fence,
    },
    resource: {
      kind: resource.kind,
      accept: resource.accept ?? 'greater-or-equal',
      ...(resource.stock === undefined ? {} : { stockApart: true }),
    },
    workers,
    worker: file.worker === undefined ? undefined : { ...file.worker, folder: file.folder },
    limits: { runMs: limits?.run ?? 60_000, faultMs: limits?.fault ?? 30_000 },
    steps,
    invariants,
    reportOnly,
    controls: file.controls ?? [],
    ...expectationsOf(file.expect ?? {}),
  };
}

function expectationsOf(
  expect: NonNullable<File['expect']>,
): Pick<Scenario, 'expect' | 'reasons' | 'expectOn'> {
  const entries = Object.entries(expect).map(([name, value]) => ({
    name,
    ...(typeof value === 'string'
      ? { verdict: value, because: undefined, targets: undefined }
      : value),
  }));
  return {
    expect: Object.fromEntries(entries.map(({ name, verdict: one }) => [name, one])),
    expectOn: Object.fromEntries(
      entries.flatMap(({ name, targets }) => (targets ? [[name, targets]] : [])),
    ),
    reasons: Object.fromEntries(
      entries.flatMap(({ name, because }) => (because === undefined ? [] : [[name, because]])),
    ),
  };
}

function checkWorkers(
  workers: readonly string[],
  reserved: readonly string[],
  problems: FileProblem[],
): void {
  for (const [index, worker] of workers.entries()) {
    const path = ['workers', index];
    if (workers.indexOf(worker) !== index) {
      problems.push({ path, message: `worker "${worker}" is listed twice` });
    }
    if (reserved.includes(worker)) {
      problems.push({
        path,
        message: `a worker cannot be named "${worker}", which is a reserved step keyword`,
      });
    }
  }
}

function checkCustomNames(specs: readonly InvariantSpec[], problems: FileProblem[]): void {
  const ids = specs.map(invariantId);
  const twice = specs.find(
    ({ name, probe }) => probe !== undefined && ids.indexOf(name) !== ids.lastIndexOf(name),
  )?.name;
  if (twice === undefined) return;
  problems.push({
    path: ['invariants'],
    message: `two invariants have the name "${twice}"; rename one`,
  });
}

function checkExpectations(
  file: File,
  invariants: readonly InvariantSpec[],
  problems: FileProblem[],
): void {
  const names = invariants.map(invariantId);
  const check = (expect: Readonly<Record<string, unknown>>, path: Path): void => {
    for (const name of Object.keys(expect)) {
      if (names.includes(name)) continue;
      const problem = unknownWord(name, names, 'this scenario does not check');
      problems.push({ path: [...path, name], atKey: true, ...problem });
    }
  };
  check(file.expect ?? {}, ['expect']);
  for (const [name, value] of Object.entries(file.expect ?? {})) {
    if (value !== 'violated') continue;
    const message = `"${name}" is expected to be violated, but no reason is given`;
    const hint = `write ${name}: { verdict: violated, because: … }`;
    problems.push({ path: ['expect', name], message, hint });
  }
  for (const [index, { expect, mutate }] of (file.controls ?? []).entries()) {
    const path: Path = ['controls', index, 'expect'];
    check(expect, path);
    if (!Object.values(expect).includes('violated')) {
      const message = `the control run "${mutate}" repeats the scenario without one protection, so its \`expect\` must list an invariant as violated`;
      problems.push({ path, message });
    }
  }
}
