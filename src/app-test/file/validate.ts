/** Checks the references within an application file: dependencies, templates and URLs. */
import { firstRequest } from './actions.ts';
import { callerProblems, httpUrlProblems } from './caller-problems.ts';
import { httpInvariantProblems } from './http-invariant.ts';
import {
  dependencyProblems,
  dependencyVariables,
  processProblems,
  misplacedKey,
} from './dependencies.ts';
import { fixedAddressProblems } from './fixed-addresses.ts';
import { invariantsOf } from './invariants.ts';
import { templateProblems } from './template-problems.ts';
import { lockChannel, reservedInvariants } from '../../chaos/model/app-report.ts';
import { FileEntry } from '../../locks/conventions/custom/entry.ts';
import { unknownWord } from '../../base/platform/files/shapes.ts';
import type { Path, FileProblem } from '../../base/platform/files/yaml-source.ts';
import { appInvariantName, type AppSpec, type Invariant } from './schema.ts';
import { isNamedPort, variablesUnder, type Variables } from './templates.ts';
import { type AppSystems, loginFields, systemsFor } from '../../chaos/services/services.ts';
import { lostLock, allFaults } from '../../chaos/model/app-faults.ts';
import { appFaultNames } from '../../chaos/fault-table/table.ts';

export interface FileContext {
  readonly env: Variables;
  readonly systems: AppSystems;
  /** The faults that the file may name. Default: the built-in ones. */
  readonly faultNames?: readonly string[];
}

export function* validate(
  spec: AppSpec,
  { env, systems, faultNames = appFaultNames }: FileContext,
): Iterable<FileProblem> {
  yield* unknownNames(spec, faultNames);
  const lockSystems = systemsFor(systems, 'lock');
  const databases = systemsFor(systems, 'sql');
  const { system } = spec.lock;
  if (system !== undefined && !lockSystems.includes(system)) {
    yield {
      path: ['lock', 'system'],
      message: `application tests do not support the lock system "${system}"`,
      hint: `use one of: ${lockSystems.join(', ')}`,
    };
  }
  yield* conventionProblems(spec, systems);
  yield* fixedAddressProblems(spec);
  const { addresses, shared, perInstance } = knownVariables(spec, systems);
  const { prepare, setup, invariants } = spec;
  const { command, ready, container, companions, vars } = spec.app;
  const b = { ...spec.app.b, trigger: undefined };
  const ofProcess = { command, env: spec.app.env, ready, container, companions, vars, b };
  yield* templateProblems(ofProcess, ['app'], perInstance, env);
  yield* callerProblems(spec.app, perInstance, env);
  yield* [
    ...templateProblems(spec.app.enqueue, ['app', 'enqueue'], [...shared, 'task'], env),
    ...templateProblems({ prepare, setup }, [], shared, env),
    ...invariants.flatMap((one, index) => {
      const known = one.http?.request === undefined ? shared : perInstance;
      return [...templateProblems(one, ['invariants', index], known, env)];
    }),
  ].map((problem) => withAppVariable(problem, spec));
  for (const [name, dependency] of Object.entries(spec.dependencies)) {
    const urlPattern = systems.get(dependency.type)?.dependency?.urlPattern;
    yield* dependencyProblems(name, dependency, env, urlPattern);
    yield* processProblems(name, dependency, addresses, env);
  }
  yield* stepProblems(spec, databases);
  yield* invariantProblems(spec, databases);
  yield* renewalProblems(spec);
}

function* renewalProblems({ lock, faults = [allFaults] }: AppSpec): Iterable<FileProblem> {
  if (lock.mustRenew !== true || faults.includes(allFaults) || faults.includes('slow-holder'))
    return;
  yield {
    path: ['lock', 'mustRenew'],
    message: 'lock.mustRenew is checked by the fault slow-holder, which "faults" leaves out',
    hint: 'add slow-holder to "faults"',
  };
}

function* stepProblems(spec: AppSpec, databases: readonly string[]): Iterable<FileProblem> {
  const { app, dependencies } = spec;
  for (const section of ['prepare', 'setup'] as const) {
    for (const [index, { sql, start }] of spec[section].entries()) {
      const path = [section, index];
      yield* referenceProblems(spec, sql?.on, databases, [...path, 'sql', 'on']);
      if (section === 'prepare' && sql && dependencies[sql.on]?.url !== undefined) {
        const message = `"prepare" cannot use "${sql.on}", because no snapshot of your own server is taken`;
        yield { path: [...path, 'sql', 'on'], message, hint: 'move the step to "setup"' };
      }
      if (start !== undefined && (app.ready ?? firstRequest(app)) === undefined) {
        const message = '"start" requires app.ready or an HTTP trigger';
        yield { path, message, hint: 'add app.ready, or create the tables with another step' };
      }
    }
  }
}

/** The template variables, apart from `env.*`. `perInstance` includes `shared`. */
export function knownVariables(
  spec: AppSpec,
  systems: AppSystems,
): Record<'addresses' | 'shared' | 'perInstance', readonly string[]> {
  const { app, dependencies } = spec;
  const logins = namesWithType(spec, systemsFor(systems, 'sql')).flatMap((name) =>
    loginFields.map((field) => `${name}.${field}`),
  );
  const addresses = [...dependencyVariables(dependencies), ...logins];
  const shared = [
    ...addresses,
    ...Object.keys(app.files ?? {}).map((name) => `files.${name}`),
    ...(app.container ? ['container'] : []),
  ];
  const ports = new Set(['port', ...variablesUnder(app).filter(isNamedPort)]);
  const others = ['dir', 'instance', 'caFile'];
  return { addresses, shared, perInstance: [...shared, ...ports, ...others] };
}

function* unknownNames(spec: AppSpec, faults: readonly string[]): Iterable<FileProblem> {
  const check =
    (what: string, known: readonly string[]) =>
    (name: string, path: Path): FileProblem[] =>
      known.includes(name)
        ? []
        : [{ path, ...unknownWord(name, known, `there is no ${what} named`) }];
  const choice = check('fault', [...faults, allFaults]);
  const invariants = invariantsOf(spec).map(({ invariant }) => invariant);
  for (const [index, name] of (spec.faults ?? []).entries()) yield* choice(name, ['faults', index]);
  for (const [index, { fault, invariant }] of spec.tolerate.entries()) {
    yield* check('fault', [...faults, lostLock])(fault, ['tolerate', index, 'fault']);
    for (const name of [invariant].flat())
      yield* check('invariant', invariants)(name, ['tolerate', index, 'invariant']);
  }
  for (const [index, { serial }] of spec.invariants.entries()) {
    for (const [at, name] of (serial?.under ?? []).entries())
      yield* choice(name, ['invariants', index, 'serial', 'under', at]);
  }
}

function namesWithType({ lock, dependencies }: AppSpec, types: readonly string[]): string[] {
  return Object.entries({ ...dependencies, [lockChannel]: { type: lock.system ?? '' } })
    .filter(([, { type }]) => types.includes(type))
    .map(([name]) => name);
}

function conventionProblems({ lock }: AppSpec, systems: AppSystems): readonly FileProblem[] {
  if (lock.convention === undefined) return [];
  const problems: FileProblem[] = [];
  const entry = new FileEntry(['lock', 'convention'], problems);
  const check = systems.get(lock.system ?? '')?.checkConvention;
  if (check === undefined) {
    const hint = `set lock.system to ${systemsFor(systems, 'sql').join(' or ')}`;
    entry.report([], 'lock.convention applies only to locks in a SQL table', hint);
  } else check(lock.convention, entry);
  return problems;
}

/** `${env.NAME}` would be the caller's value, which may be the address of their own server. */
function withAppVariable(problem: FileProblem, { app }: AppSpec): FileProblem {
  const name = Object.keys(app.env).find((one) => problem.message.endsWith(`variable "${one}"`));
  if (name === undefined) return problem;
  const template = /^\$\{[\w.-]+\}$/.exec(app.env[name] ?? '')?.[0];
  const inShell = `$${name} without braces in a shell command`;
  return { ...problem, hint: `write ${[template ?? [], inShell].flat().join(', or ')}` };
}

function* referenceProblems(
  spec: AppSpec,
  name: string | undefined,
  types: readonly string[],
  path: Path,
): Iterable<FileProblem> {
  const known = namesWithType(spec, types);
  if (name === undefined || known.includes(name)) return;
  const type = types.join(' or ');
  if (name === lockChannel && !types.includes('http')) {
    yield {
      path,
      message: 'cannot run SQL on the lock service, because it is not a SQL database',
      hint: `set lock.system to ${type}, or name a dependency`,
    };
    return;
  }
  const problem = { path, ...unknownWord(name, known, `there is no ${type} dependency named`) };
  yield known.length > 0
    ? problem
    : { ...problem, hint: `declare one under "dependencies", with "type: ${type}"` };
}

function* atMostOnceProblems(
  spec: AppSpec,
  invariant: Invariant,
  path: Path,
): Iterable<FileProblem> {
  const { on, request } = invariant['at-most-once'] ?? {};
  yield* referenceProblems(spec, on, ['http', 'smtp'], [...path, 'on']);
  const type = on === undefined ? undefined : spec.dependencies[on]?.type;
  if (type === 'http' && request === undefined) {
    yield {
      path,
      atKey: true,
      message: `"at-most-once" requires "request" for the HTTP dependency "${on}"`,
      hint: 'add a method and a path, such as: request: POST /send',
    };
  }
  if (type === 'smtp' && request !== undefined) {
    const message = `"request" does not apply to the SMTP dependency "${on}"`;
    yield misplacedKey(path, 'request', message, '; every message counts');
  }
}

function* invariantProblems(spec: AppSpec, databases: readonly string[]): Iterable<FileProblem> {
  const names = new Set<string>(reservedInvariants);
  for (const [index, invariant] of spec.invariants.entries()) {
    const path = ['invariants', index];
    const name = appInvariantName(invariant);
    if (names.has(name))
      yield {
        path,
        message: `the invariant name "${name}" is already in use`,
        hint: 'choose another name',
      };
    names.add(name);
    yield* referenceProblems(spec, invariant.sql?.on, databases, [...path, 'sql', 'on']);
    yield* atMostOnceProblems(spec, invariant, [...path, 'at-most-once']);
    yield* httpUrlProblems(invariant.http?.url, [...path, 'http', 'url']);
    if (invariant.http) yield* httpInvariantProblems(invariant.http, spec.app, [...path, 'http']);
  }
}
