/** Turns a situation and an order of the statements into an ordinary scenario. Pure. */
import { stringify } from 'yaml';
import { exactDuration } from '../../base/domain/duration.ts';
import { InternalError } from '../../base/domain/errors.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import { stopNames } from '../../chaos/model/sql-work.ts';
import type { FileProblem } from '../../base/platform/files/yaml-source.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { parseSteps } from '../file/steps.ts';
import { endToEndInvariants } from '../work/checks.ts';
import type { CompiledWork } from '../work/compile.ts';
import { operationPairs } from '../work/orders.ts';
import type { Situation, WorkSteps, WrittenSteps } from './situation-steps.ts';
import { namedOrders, type NamedOrder } from './named-orders.ts';

/** The lease must outlast a failover, or the scenario would test an expiry. */
const serverFaultLeaseMs = 60_000;
/** A lease that a scenario waits for must still outlast the start of its fault, and a request that times out. */
const awaitedLeaseMs = 6000;

type Generated = NonNullable<Scenario['generated']>;

/** One scenario for each named order, and a last one that reports all orders of the situation. */
export function scenariosOf(
  scenario: Scenario,
  work: CompiledWork,
  situation: Situation & Pick<Generated, 'exercisesAll'>,
  catalog: ChaosCatalog,
): readonly Scenario[] {
  const name = `${scenario.name}.${situation.id}`;
  const generate = (order: NamedOrder, marks: Partial<Generated>): Scenario =>
    generateScenario(scenario, situation, { A: 'A', B: 'B', ...order }, marks, catalog);
  const orders = operationPairs(work).flatMap((holders) => namedOrders(situation, holders));
  const isEndToEnd = endToEndInvariants(scenario).length > 0;
  const isSummary =
    situation.named !== undefined && (isEndToEnd || work.operations[0]?.name === undefined);
  const { exercisesAll, title } = situation;
  return [
    ...(isSummary ? orders : []).map((order) => ({
      ...generate(order, isEndToEnd ? {} : { group: { name, turns: order.turns } }),
      name: `${name}-${order.id}`,
      title: order.title,
    })),
    ...orders.slice(-1).map((order) => ({
      ...generate(order, { group: { name, turns: undefined }, isSummary, exercisesAll }),
      name,
      title,
    })),
  ];
}

export function generateScenario(
  scenario: Scenario,
  situation: Situation,
  parts: WorkSteps,
  marks: Partial<Generated>,
  catalog: ChaosCatalog,
): Scenario {
  const { workers, resource } = scenario;
  const { fault, title } = situation;
  const { operations = [], scenario: name = '' } = resource.work ?? {};
  const lineOf = (): number => operations[0]?.items[0]?.[0]?.position.line ?? 1;
  const written = situation.steps(parts);
  const problems: FileProblem[] = [];
  const steps = parseSteps(
    written,
    { catalog, workers, stops: stopNames(operations), lineOf },
    problems,
  );
  for (const { message } of problems)
    throw new InternalError(`the scenario "${title}" is invalid: ${message}`, {
      code: 'bad-script',
    });
  const timing = timingOf(scenario, situation, catalog);
  return {
    ...scenario,
    ...timing,
    steps,
    generated: {
      situation: { scenario: name, fault },
      exercisesAll: false,
      yaml: [...changedKeys(scenario, timing), 'steps:', ...written.flatMap(stepLines)],
      ...marks,
    },
  };
}

/** Whether it has no statements, and only shows what its fault does to the lock. */
export function isBareInjection({ generated, steps }: Scenario): boolean {
  return generated !== undefined && steps.every(({ kind }) => kind !== 'business');
}

type Timing = Pick<Scenario, 'lock' | 'limits'>;

function timingOf(
  { lock, limits }: Scenario,
  { fault, awaitsExpiry, stopsRenewal, pausesForServers }: Situation,
  { findFault }: ChaosCatalog,
): Timing {
  const serverLeaseMs = awaitsExpiry ? awaitedLeaseMs : serverFaultLeaseMs;
  const actsOnServers = findFault(fault ?? '')?.needsServers !== undefined;
  const leaseMs = actsOnServers ? Math.max(lock.leaseMs, serverLeaseMs) : lock.leaseMs;
  const renewEveryMs = stopsRenewal ? undefined : lock.renewEveryMs;
  const longestMs = pausesForServers ? Math.max(leaseMs, serverFaultLeaseMs) : leaseMs;
  return {
    lock: { ...lock, leaseMs, renewEveryMs },
    limits: {
      runMs: Math.max(limits.runMs, 5 * longestMs),
      faultMs: Math.max(limits.faultMs, 3 * longestMs),
    },
  };
}

/** What a file needs besides the steps, to run the same scenario. */
function changedKeys(before: Timing, { lock, limits }: Timing): readonly string[] {
  const renewal = lock.renewEveryMs === undefined ? 'off' : exactDuration(lock.renewEveryMs);
  const changed = [
    lock.leaseMs !== before.lock.leaseMs && `lock.lease: ${exactDuration(lock.leaseMs)}`,
    lock.renewEveryMs !== before.lock.renewEveryMs && `lock.renew: ${renewal}`,
    limits.runMs !== before.limits.runMs && `limits.run: ${exactDuration(limits.runMs)}`,
    limits.faultMs !== before.limits.faultMs && `limits.fault: ${exactDuration(limits.faultMs)}`,
  ].filter(Boolean);
  return changed.length === 0 ? [] : [`# with ${changed.join(', ')}`];
}

function stepLines(step: WrittenSteps[number]): readonly string[] {
  return Object.entries(step).map(
    ([key, value], at) =>
      `  ${at === 0 ? '-' : ' '} ${key}: ${stringify(value, { collectionStyle: 'flow' }).trim()}`,
  );
}
