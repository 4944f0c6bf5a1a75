/** Checks that both the command line and the target permit faults on live servers. */
import type { LivePermissions } from '../../../chaos/drivers/live-permissions.ts';
import { serverFaultsOf } from '../../../scenario-run/plan/require-faults.ts';
import { queryPermission, liveGuards, type LiveFinding } from '../../../chaos/live/permission.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import type { RunPlan } from '../../../scenario-run/plan/plan.ts';
import { GuardRefused } from '../../../domain/errors.ts';
import { displayTarget, type Target } from '../../../domain/target.ts';
import { suggest } from '../../../platform/files/schema-errors.ts';
import { printable } from '../../../platform/terminal/escape.ts';
import { padCells } from '../../../platform/terminal/width.ts';
import type { ChosenTarget } from '../../chosen-targets.ts';
import { contextsOf, requireCustomCommands } from '../../contexts.ts';
import type { Io } from '../../io.ts';
import type { TargetOptions } from '../../target-options.ts';
import type { ChaosSystems } from '../../../chaos/protocol/systems.ts';
import { writeRunFile } from '../../../chaos/store/run-folder.ts';
import { toJsonText } from '../../../platform/terminal/json.ts';
import { usage } from './lab-options.ts';
import type { RunOptions } from './options.ts';
import { openBackend, openProtocol } from '../../../systems/registry.ts';
import type { ChaosCatalog } from '../../../scenario-run/faults/catalog.ts';
import type { CellRequest } from '../../../scenario-run/plan/cells.ts';

/**
 * Returns the actions that the command line and context allow. Does not query the target.
 * @throws {UsageError} `unknown-fault`, `exposed-config`
 */
export async function permissionsOf(
  catalog: Pick<ChaosCatalog, 'faultNames'>,
  { context }: ChosenTarget,
  options: TargetOptions & Pick<RunOptions, 'allow'>,
  io: Io,
): Promise<LivePermissions> {
  const allowed = options.allow ?? [];
  const unknown = allowed.find((name) => !catalog.faultNames.includes(name));
  if (unknown !== undefined) {
    const hint = suggest(unknown, catalog.faultNames);
    throw usage('unknown-fault', `--allow: unknown fault "${unknown}"`, hint);
  }
  if (context?.chaosAllowed !== true) {
    return { allowed, context: undefined, servers: [] };
  }
  if (allowed.length > 0) requireCustomCommands(context, await contextsOf(options, io));
  return { allowed, context: context.name, servers: context.servers };
}

/**
 * Probes the target, so that an outage is reported as in other commands, before anything is written
 * or started.
 * @throws {TargetError | PermissionError} the target is unreachable or denies access
 */
async function requireAnswer(target: Target, options: RunOptions, io: Io): Promise<void> {
  const clientName = `fencepost-${process.pid}`;
  const backend = await openBackend(target, {
    connectTimeoutMs: options.connectTimeout,
    requestTimeoutMs: options.timeout,
    clientName,
  });
  try {
    await backend.probe(io.signal);
  } finally {
    await backend.close();
  }
  // A minority of Redlock servers can reply to a probe but cannot grant locks.
  const protocol = await openProtocol('unfenced', target.kind);
  const observer = await protocol.observe({ target, requestTimeoutMs, clientName });
  await observer.close();
}

/** The target's permission. It expires at wall-clock time `untilMs`. */
export interface Permitted {
  readonly faults: readonly string[];
  readonly findings: readonly LiveFinding[];
  readonly untilMs: number;
}

/**
 * Checks that the target permits the plan's server faults, and prints the findings.
 * @returns undefined if no fault acts on the user's servers
 * @throws {TargetError | PermissionError} the target is unreachable or denies access
 * @throws {GuardRefused} `chaos-refused`
 */
export async function queryTarget(
  {
    target,
    permissions,
  }: { readonly target: Target | undefined; readonly permissions: LivePermissions | undefined },
  { catalog, scenarios }: CellRequest,
  plan: RunPlan,
  options: RunOptions,
  io: Io,
): Promise<Permitted | undefined> {
  const overrides = overridesOf(options.override ?? []);
  if (target !== undefined) await requireAnswer(target, options, io);
  const planned = new Set(plan.cells.map(({ scenario }) => scenario));
  const all = scenarios
    .filter(({ name }) => planned.has(name))
    .flatMap((scenario) => serverFaultsOf(scenario, catalog));
  return requirePermission(catalog, { target, permissions }, [...new Set(all)], overrides, io);
}

/**
 * Checks the permission key and the guards of a live target, and prints the findings.
 * @returns undefined if no fault acts on the user's servers
 * @throws {GuardRefused} `chaos-refused`
 */
export async function requirePermission(
  systems: ChaosSystems,
  { target, permissions }: Parameters<typeof queryTarget>[0],
  faults: readonly string[],
  overrides: ReadonlyMap<string, string>,
  io: Io,
): Promise<Permitted | undefined> {
  if (target === undefined || permissions?.context === undefined || faults.length === 0)
    return undefined;
  const { findings, until } = await queryPermission(
    systems,
    target,
    permissions.context,
    overrides,
  );
  io.err(`fencepost: ${faults.join(', ')} will act on the servers of ${displayTarget(target)}\n`);
  for (const line of findings.flatMap(linesOf)) io.err(`${printable(line)}\n`);
  const standing = findings.filter(({ state }) => state === 'refused' || state === 'unknown');
  if (standing.length > 0 || until === undefined) {
    const names = standing.map(({ guard }) => guard).join(', ');
    throw new GuardRefused(
      `no fault was injected into ${displayTarget(target)}: refused by ${names}`,
      {
        code: 'chaos-refused',
        hint: 'meet the requirements listed above, or use --lab',
      },
    );
  }
  return { faults, findings, untilMs: until.getTime() };
}

export function savePermission(folder: string, permitted: Permitted | undefined): void {
  if (permitted === undefined) return;
  writeRunFile(folder, 'permission.json', `${toJsonText({ schemaVersion: 1, ...permitted })}\n`);
}

function linesOf({ guard, state, text, reason, remedy }: LiveFinding): readonly string[] {
  const word = state === 'refused' || state === 'unknown' ? state.toUpperCase() : state;
  const why = reason === undefined ? '' : ` (${reason})`;
  const line = `  ${padCells(word, 10)}  ${padCells(guard, 15)}  ${text}${why}`;
  return remedy === undefined ? [line] : [line, `${' '.repeat(31)}${remedy}`];
}

export function overridesOf(given: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    given.map((text) => {
      const at = text.indexOf('=');
      const [guard, reason] = [text.slice(0, at).trim(), text.slice(at + 1).trim()];
      if (at > 0 && reason !== '' && liveGuards.some((known) => known === guard)) {
        return [guard, reason];
      }
      const hint = `guards that can be overridden: ${liveGuards.join(', ')}`;
      throw usage('bad-override', `--override "${text}" is not in the form GUARD=REASON`, hint);
    }),
  );
}
