/** Checks the actions of the callers, and the keys that apply only to a service. */
import type { FileProblem, Path } from '../../base/platform/files/yaml-source.ts';
import { actionLists, type AppAction } from './actions.ts';
import { isOtherProgram, type AppSpec } from './schema.ts';
import { templateProblems } from './template-problems.ts';
import type { Variables } from './templates.ts';

type App = AppSpec['app'];

/** @param known the variables of an instance */
export function* callerProblems(
  app: App,
  known: readonly string[],
  env: Variables,
): Iterable<FileProblem> {
  yield* keyProblems(app);
  if (app.ready !== undefined) yield* actionProblems(app.ready, ['app', 'ready']);
  const captured = (steps: readonly AppAction[]): string[] =>
    steps.flatMap(({ capture = {} }) => Object.keys(capture));
  for (const [place, steps] of actionLists(app)) {
    const earlier = place[0] === 'before' ? [] : (app.before ?? []);
    // The operations have no captures in common, except those of a single trigger.
    const own = place[0] === 'after' && app.b?.trigger === undefined ? (app.trigger ?? []) : [];
    for (const [index, step] of steps.entries()) {
      const names = [
        ...Object.keys(app.vars),
        ...captured([...earlier, ...own, ...steps.slice(0, index)]),
      ];
      const path = ['app', ...place, index];
      const variables = [...known, ...names.map((name) => `vars.${name}`)];
      yield* templateProblems({ ...step, capture: undefined }, path, variables, env);
      yield* actionProblems(step, path);
    }
  }
}

/** Whether it applies, the key under `app`, the message and the hint. */
type KeyRule = readonly [boolean, string, string, string];

function keyProblems(app: App): readonly FileProblem[] {
  return [...requirements(app), ...combinations(app)].flatMap(([applies, key, message, hint]) =>
    applies ? { path: ['app', ...key.split('.')], atKey: true, message, hint } : [],
  );
}

/** The keys that need another. */
function requirements(app: App): readonly KeyRule[] {
  const { mode, trigger, operations, b, replicas, vars } = app;
  const isCalled = (trigger ?? operations) !== undefined;
  const worksAlone = mode === 'service' && !isCalled;
  const given = { ...app, replicas: replicas === 1 || undefined, 'b.vars': b?.vars };
  return [
    ...(['ready', 'trigger', 'operations', 'companions'] as const).map((key): KeyRule => [
      given[key] !== undefined && mode === 'job',
      key,
      `"${key}" applies only to an application in service mode`,
      'add "mode: service"',
    ]),
    ...(['before', 'after', 'replicas', 'b.vars'] as const).map((key): KeyRule => [
      given[key] !== undefined && !isCalled,
      key,
      `"${key}" requires app.trigger or app.operations`,
      'add one, such as "trigger: POST /orders"',
    ]),
    ...(['enqueue', 'unit'] as const).map((key): KeyRule => [
      given[key] !== undefined && !worksAlone,
      key,
      `app.${key} applies only to a service without a trigger`,
      `set "mode: service" and remove the trigger, or ${key === 'unit' ? 'remove "unit"' : 'move the command to "setup"'}`,
    ]),
    [
      app.period !== undefined && app.unit !== 'tick' && app.unit !== 'term',
      'period',
      'app.period applies only with "unit: tick" or "unit: term"',
      'remove "period"',
    ],
    ...Object.keys(b?.vars ?? {}).map((name): KeyRule => [
      !Object.hasOwn(vars, name),
      `b.vars.${name}`,
      `the first caller has no variable "${name}"`,
      'add it to app.vars, or correct the name',
    ]),
  ];
}

/** The keys that exclude each other. */
function combinations(app: App): readonly KeyRule[] {
  const { trigger, operations, b, replicas, companions, container } = app;
  return [
    [
      b?.trigger !== undefined && trigger === undefined,
      'b.trigger',
      'instance B has a trigger, but instance A has none',
      operations ? 'make it one of the operations' : 'add app.trigger',
    ],
    [
      trigger !== undefined && operations !== undefined,
      'trigger',
      '"trigger" and "operations" exclude each other',
      'make it one of the operations',
    ],
    [
      replicas === 1 && isOtherProgram(app),
      'replicas',
      'with one replica, B cannot have its own command or env',
      'remove "replicas", or those keys of "b"',
    ],
    [
      companions !== undefined && container !== undefined,
      'companions',
      'a program in a container cannot have companions',
      'start them in the same container',
    ],
  ];
}

function* actionProblems(
  { http, body, form, command, capture = {} }: AppAction,
  path: Path,
): Iterable<FileProblem> {
  yield* httpUrlProblems(http, [...path, 'http']);
  if (form !== undefined && (body ?? command) !== undefined) {
    const message = `"form" cannot be combined with "${body === undefined ? 'command' : 'body'}"`;
    yield { path: [...path, 'form'], atKey: true, message, hint: 'remove one of them' };
  }
  for (const [name, { json, regex }] of Object.entries(capture)) {
    if (command === undefined || (json ?? regex) !== undefined) continue;
    const message = 'a command has no headers or cookies';
    yield {
      path: [...path, 'capture', name],
      message,
      hint: 'read its output with "json" or "regex"',
    };
  }
}

export function* httpUrlProblems(url: string | undefined, path: Path): Iterable<FileProblem> {
  if (url === undefined || /^(?:https?:\/\/|\$\{)/i.test(url)) return;
  const hint =
    path[0] === 'app'
      ? 'write it as "POST /orders", or begin it with http://'
      : 'begin it with http:// or https://';
  yield { path, message: `"${url.replace(/\?.*/s, '')}" is not an HTTP URL`, hint };
}
