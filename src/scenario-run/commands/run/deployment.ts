/** Selects the scenarios or plan, the lab or target, and the matrix columns for `run`. */
import { randomBytes } from 'node:crypto';
import { labDriver } from '../../../chaos/drivers/lab.ts';
import { liveDriver } from '../../../chaos/drivers/live.ts';
import type { LivePermissions } from '../../../chaos/drivers/live-permissions.ts';
import { readPlanFile, type PlayedPlan, type ScenarioSource } from '../../plan/plan-file.ts';
import type { MatrixColumn } from '../../plan/plan.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import { displayTarget, type TargetKind } from '../../../base/domain/target.ts';
import { rulingContext } from '../../../cli/chosen-targets.ts';
import type { Io } from '../../../cli/io.ts';
import { namedTarget } from '../../../cli/target-options.ts';
import { namesServers, refuseLiveServerOptions, usage } from '../../../cli/runs/lab-options.ts';
import type { RunOptions } from './options.ts';
import { permissionsOf } from '../../../cli/runs/permission.ts';
import { requirePlaces } from '../../../cli/runs/report-files.ts';
import { readScenarios, toScenario } from './scenario-files.ts';
import type { ChaosCatalog } from '../../faults/catalog.ts';
import { loadFeature } from '../../../base/domain/feature.ts';
import { labRecipe, systemOf } from '../../../systems/registry.ts';
import type { Shard } from '../../../chaos/model/shard.ts';
import type { CopyShape } from '../../../chaos/drivers/compose.ts';
import type { RunDeployment } from '../../execute-run.ts';

export interface ChosenDeployment extends RunDeployment {
  /** Undefined for the lab, which can start any kind. */
  readonly kind?: TargetKind;
  /** Present for a copy of a Compose project. */
  readonly copy?: CopyShape;
  /** The actions allowed on the target's servers. Undefined for the lab, which allows all. */
  readonly permissions: LivePermissions | undefined;
}

export interface ChosenRun {
  readonly scenarios: readonly ScenarioSource[];
  readonly columns: readonly MatrixColumn[];
  readonly seed: string;
  readonly repeat: number;
  readonly varySeed: boolean;
  readonly shard?: Shard | undefined;
  /** The saved plan to replay. */
  readonly played: PlayedPlan | undefined;
}

/** @throws {UsageError} neither or both of scenarios and a plan, or they do not fit the target */
export function chooseRun(
  catalog: ChaosCatalog,
  files: readonly string[],
  options: RunOptions,
  { kind }: ChosenDeployment,
): ChosenRun {
  if (options.plan !== undefined) return planned(catalog, options.plan, files, options, kind);
  if (files.length === 0) {
    throw usage(
      'no-scenario',
      'no scenario was specified',
      [
        'begin with the core scenarios: pause, expiry, takeover, resumption and lost servers',
        '  fencepost run core --lab',
        '`run --list` has the others, and `run init` writes one for your own SQL statements',
      ].join('\n'),
    );
  }
  const scenarios = readScenarios(catalog, files, options.filter);
  const seeded = scenarios.find(({ scenario }) => scenario.seed !== undefined)?.scenario.seed;
  return {
    scenarios,
    columns: columnsOf(catalog, options.matrix ?? kind ?? 'redis', kind),
    seed: options.seed ?? seeded ?? randomBytes(4).readUInt32BE().toString(),
    repeat: options.repeat,
    varySeed: options.varySeed === true,
    shard: options.shard,
    played: undefined,
  };
}

function planned(
  catalog: ChaosCatalog,
  plan: string,
  files: readonly string[],
  { matrix, seed, filter, varySeed, repeat }: RunOptions,
  only: TargetKind | undefined,
): ChosenRun {
  const beside = [matrix, seed, filter, varySeed, files[0]].some((one) => one !== undefined);
  if (beside || repeat !== 1) {
    throw usage(
      'which-scenario',
      '--plan already determines the scenarios, matrix, repetitions and seed',
      'remove scenario arguments, --matrix, --seed, --repeat, --vary-seed and --filter',
    );
  }
  const played = readPlanFile(plan, (...source) => toScenario(catalog, ...source), catalog.kinds);
  const other = played.columns.find(({ kind }) => only !== undefined && kind !== only);
  if (other !== undefined) {
    const message = `the plan is for ${other.kind}, not for ${only ?? ''}`;
    throw usage('which-target', message, 'use a target of that kind, or --lab');
  }
  return { ...played, played };
}

/** @throws {UsageError} the servers are missing or not allowed, or a report path is not writable */
export async function chooseDeployment(
  catalog: ChaosCatalog,
  options: RunOptions,
  io: Io,
): Promise<ChosenDeployment> {
  requirePlaces(options);
  if (options.lab === true || options.compose !== undefined) {
    refuseLiveServerOptions(options);
    return {
      driver: labDriver(catalog, labRecipe, io.env, (line) => {
        io.err(`fencepost: ${line}\n`);
      }),
      password: undefined,
      target: undefined,
      permissions: undefined,
    };
  }
  if (!namesServers(options) && io.env['FENCEPOST_TARGET'] === undefined) {
    throw new UsageError('no servers were specified', {
      code: 'no-target',
      hint: 'add --lab for temporary servers, --compose FILE for a copy of yours, or --target redis://HOST:PORT',
    });
  }
  const chosen = await namedTarget(options, io);
  const { target } = chosen;
  const { chaos, title } = systemOf(target.kind);
  await loadFeature(chaos, `run scenarios on ${title}`);
  const context = await rulingContext(chosen, options, io);
  if (context?.production === true && !context.chaosAllowed) {
    const message = `context "${context.name}" (${displayTarget(target)}) is production and does not allow fault injection`;
    throw usage(
      'chaos-not-allowed',
      message,
      'use another target, or add `chaos: allowed` to the context',
    );
  }
  const permissions = await permissionsOf(catalog, chosen, options, io);
  return {
    driver: liveDriver(target),
    kind: target.kind,
    password: target.password,
    target,
    permissions,
  };
}

/** @param only the target's kind, or undefined for the lab, which can start any kind */
function columnsOf(
  catalog: ChaosCatalog,
  list: string,
  only: TargetKind | undefined,
): readonly MatrixColumn[] {
  const kinds = only === undefined ? catalog.kinds : [only];
  if (list === 'all') {
    const columns = kinds.map((kind): MatrixColumn => ({ name: kind, kind, protocol: undefined }));
    // For comparison, add a column with conditional writes and no lock.
    return only === undefined ? [...columns, columnOf(catalog, 'none', kinds)] : columns;
  }
  return list.split(',').map((word) => columnOf(catalog, word.trim(), kinds));
}

/** `KIND`, `PROTOCOL` on the first kind that it runs on, or `KIND/PROTOCOL`. */
function columnOf(catalog: ChaosCatalog, word: string, kinds: readonly TargetKind[]): MatrixColumn {
  const kind = kinds.find((known) => word === known || word.startsWith(`${known}/`));
  if (kind !== undefined && kind === word) return { name: word, kind, protocol: undefined };
  const protocol = kind === undefined ? word : word.slice(kind.length + 1);
  const possible = kind === undefined ? kinds : [kind];
  const target = possible.find((known) => catalog.protocolIds(known).includes(protocol));
  if (target !== undefined) return { name: word, kind: target, protocol };
  const known = [...kinds, ...new Set(kinds.flatMap((each) => catalog.protocolIds(each))), 'all'];
  throw new UsageError(`"${word}" is not a valid --matrix value`, {
    code: 'unknown-column',
    hint: `use one of ${known.join(', ')}, or KIND/PROTOCOL`,
  });
}
