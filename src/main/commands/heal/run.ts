/** Implements `heal`. */
import { existsSync } from 'node:fs';
import { heal, type CurrentContext, type HealResult } from '../../../chaos/heal.ts';
import { forgetEntries } from '../../../chaos/recovery/forget.ts';
import { secretsFrom } from '../../../chaos/recovery/secrets.ts';
import type { LiveOrigin } from '../../../chaos/recovery/undo-journal.ts';
import { exitCodes, errorMessage, UsageError, type ExitCode } from '../../../base/domain/errors.ts';
import { redactSecrets } from '../../../base/domain/redact.ts';
import { sharesEndpoint } from '../../../base/domain/target.ts';
import { tidyLabs } from '../../../chaos/lab/leftovers.ts';
import { oweRestoration } from '../../../base/platform/owed-restoration.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import { parseStoredTarget, chaosSystems } from '../../../systems/registry.ts';
import {
  contextPassword,
  contextsOf,
  requireCustomCommands,
  type ConfigOption,
} from '../../../cli/contexts.ts';
import type { Io } from '../../../cli/io.ts';
import {
  checkClusters,
  clusterLine,
  needsRepair,
  repairCluster,
  type ClusterState,
} from './clusters.ts';

export interface HealOptions extends ConfigOption {
  readonly output: string;
  readonly context?: string;
  readonly start?: readonly string[];
  readonly forget?: string;
  readonly reason?: string;
}

export async function runHeal(options: HealOptions, io: Io): Promise<ExitCode> {
  if ((options.forget ?? options.reason) !== undefined) return forget(options, io);
  await checkOptions(options, io);
  const onEnd = oweRestoration();
  const runs = await heal(
    await chaosSystems(),
    io.env,
    secretsFrom(io.env),
    (origin) => orWarn(currentContext(origin, options, io), io),
    (note) => {
      io.err(`fencepost: ${printable(note)}\n`);
    },
  );
  onEnd();
  const { lines: labs, isComplete } = await tidyLabs(io.env).catch((error: unknown) => ({
    lines: [`the labs were not cleaned up: ${printable(errorMessage(error))}`],
    isComplete: false,
  }));
  for (const line of labs) io.err(`fencepost: ${line}\n`);
  const { clusters, areWhole } = await healClusters(runs.length > 0, options, io);
  const isIdle = areWhole && runs.length + labs.length + clusters.length === 0;
  if (isIdle && options.output !== 'json') io.err('fencepost: nothing to heal\n');
  await print(runs, options, io, clusters);
  if (runs.some(({ leftIds }) => leftIds.length > 0))
    io.err(
      'fencepost: fix the cause and run heal again, or drop an entry: fencepost heal --forget ID --reason TEXT\n',
    );
  const isUndone = isComplete && runs.every(({ left }) => left.length === 0);
  return areWhole && isUndone ? exitCodes.ok : exitCodes.undo;
}

/** @throws {UsageError} */
async function checkOptions(options: HealOptions, io: Io): Promise<void> {
  if (options.start !== undefined && options.context === undefined) {
    throw new UsageError('--start requires --context', {
      code: 'unknown-context',
      hint: 'for example: fencepost heal --context staging --start redis-2',
    });
  }
  // A file that the user names must be usable. Any other must not keep a server down.
  if (options.config !== undefined) await contextsOf(options, io);
}

/** Prints the state of each cluster. One that was not checked does not count as whole. */
async function healClusters(
  hasUndone: boolean,
  options: HealOptions,
  io: Io,
): Promise<{ readonly clusters: readonly ClusterState[]; readonly areWhole: boolean }> {
  const { context } = options;
  const reading = contextsOf(options, io);
  const file = await (context === undefined ? orWarn(reading, io) : reading);
  if (file === undefined) {
    io.err('fencepost: the clusters were NOT CHECKED, because the config file cannot be used\n');
    return { clusters: [], areWhole: false };
  }
  const healing = { systems: await chaosSystems(), file, io };
  const clusters =
    context === undefined
      ? await checkClusters(healing, hasUndone)
      : [await repairCluster(context, options.start ?? [], healing)];
  for (const one of clusters)
    io.err(`fencepost: ${printable(clusterLine(one, context !== undefined))}\n`);
  return { clusters, areWhole: !clusters.some(needsRepair) };
}

async function forget(options: HealOptions, io: Io): Promise<ExitCode> {
  const { forget: id, reason = '' } = options;
  if (id === undefined || reason.trim() === '') {
    throw new UsageError('--forget and --reason must be used together', {
      code: 'no-reason',
      hint: "for example: fencepost heal --forget ID --reason 'the cluster was deleted'",
    });
  }
  await print(
    [{ undone: [], left: [], leftIds: [], ...(await forgetEntries(io.env, id, reason)) }],
    options,
    io,
  );
  return exitCodes.ok;
}

async function print(
  runs: readonly (HealResult & { readonly forgotten?: readonly string[] })[],
  { output }: HealOptions,
  io: Io,
  clusters: readonly ClusterState[] = [],
): Promise<void> {
  if (output === 'json')
    return io.out(
      `${toJsonText({ schemaVersion, runs, ...(clusters.length > 0 && { clusters }) })}\n`,
    );
  const lines = runs.flatMap(({ runId, undone, left, leftIds, forgotten = [] }) => [
    ...undone.map((what) => `${runId}  undone  ${what}`),
    ...left.map((what, at) => `${leftIds[at] ?? runId}  LEFT    ${what}`),
    ...forgotten.map((what) => `${runId}  forgotten, not undone  ${what}`),
  ]);
  for (const line of lines) await io.out(`${redactSecrets(printable(line))}\n`);
}

/** The context that names the run's target today. One that now names other servers is not used. */
async function currentContext(
  origin: LiveOrigin,
  options: HealOptions,
  io: Io,
): Promise<CurrentContext | undefined> {
  const config = options.config ?? (existsSync(origin.config ?? '') ? origin.config : undefined);
  const file = await contextsOf(config === undefined ? {} : { config }, io);
  const used = parseStoredTarget(origin.target);
  const candidates = [...file.byName.values()].filter(
    ({ target }) => sharesEndpoint(target, used) && target.path === used.path,
  );
  const context =
    candidates.find(({ name }) => name === origin.context) ??
    candidates.find(
      ({ chaosAllowed, target }) => chaosAllowed && target.username === used.username,
    );
  if (context === undefined) return undefined;
  requireCustomCommands(context, file);
  const password = await orWarn(contextPassword(context.password, context, file, io), io);
  return { ...context, target: { ...context.target, password } };
}

/** A file or a disk that fails must not keep a server down. */
function orWarn<T>(work: Promise<T>, io: Io): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    io.err(`fencepost: warning: ${printable(errorMessage(error))}\n`);
    return undefined;
  });
}
