/** Turns the frame of a fault and an order of the statements into an ordinary scenario. Pure. */
import { stringify } from 'yaml';
import { exactDuration } from '../../domain/duration.ts';
import { InternalError } from '../../domain/errors.ts';
import type { Scenario } from '../../domain/run/scenario.ts';
import { stopNames } from '../../domain/run/sql-work.ts';
import type { FileProblem } from '../../platform/files/yaml-source.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { parseSteps } from '../file/steps.ts';
import { endToEndInvariants } from '../work/checks.ts';
import type { CompiledWork } from '../work/compile.ts';
import { operationPairs } from '../work/orders.ts';
import type { FaultFrame, FrameParts, WrittenSteps } from './frames.ts';
import { namedOrders, type NamedOrder } from './named-orders.ts';

/** The lease must outlast a failover, or the script would test an expiry. */
const serverFaultLeaseMs = 60_000;
/** A lease that a script waits for must still outlast the start of its fault, and a request that times out. */
const awaitedLeaseMs = 6000;

type Generated = NonNullable<Scenario['generated']>;

/** One script for each named order, and then the one that stands for all orders of the fault. */
export function scriptsOf(
  scenario: Scenario,
  work: CompiledWork,
  frame: FaultFrame & Pick<Generated, 'exercisesAll'>,
  catalog: ChaosCatalog,
): readonly Scenario[] {
  const name = `${scenario.name}.${frame.id}`;
  const script = (order: NamedOrder, marks: Partial<Generated>): Scenario =>
    toScript(scenario, frame, { A: 'A', B: 'B', ...order }, marks, catalog);
  const orders = operationPairs(work).flatMap((holders) => namedOrders(frame, holders));
  const isEndToEnd = endToEndInvariants(scenario).length > 0;
  const isSummary =
    frame.named !== undefined && (isEndToEnd || work.operations[0]?.name === undefined);
  const { exercisesAll, title } = frame;
  return [
    ...(isSummary ? orders : []).map((order) => ({
      ...script(order, isEndToEnd ? {} : { group: { name, turns: order.turns } }),
      name: `${name}-${order.id}`,
      title: order.title,
    })),
    ...orders.slice(-1).map((order) => ({
      ...script(order, { group: { name, turns: undefined }, isSummary, exercisesAll }),
      name,
      title,
    })),
  ];
}

export function toScript(
  scenario: Scenario,
  frame: FaultFrame,
  parts: FrameParts,
  marks: Partial<Generated>,
  catalog: ChaosCatalog,
): Scenario {
  const { workers, resource } = scenario;
  const { fault, awaitsExpiry, title } = frame;
  const { operations = [], scenario: name = '' } = resource.work ?? {};
  const lineOf = (): number => operations[0]?.items[0]?.[0]?.position.line ?? 1;
  const written = frame.steps(parts);
  const problems: FileProblem[] = [];
  const steps = parseSteps(
    written,
    { catalog, workers, stops: stopNames(operations), lineOf },
    problems,
  );
  for (const { message } of problems)
    throw new InternalError(`the script "${title}" is invalid: ${message}`, { code: 'bad-script' });
  const timing = timingOf(
    scenario,
    fault,
    awaitsExpiry ? awaitedLeaseMs : serverFaultLeaseMs,
    catalog,
  );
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
  fault: string | undefined,
  serverLeaseMs: number,
  { findFault }: ChaosCatalog,
): Timing {
  const actsOnServers = findFault(fault ?? '')?.needsServers !== undefined;
  const leaseMs = actsOnServers ? Math.max(lock.leaseMs, serverLeaseMs) : lock.leaseMs;
  return {
    lock: { ...lock, leaseMs, renewEveryMs: fault === 'expiry' ? undefined : lock.renewEveryMs },
    limits: {
      runMs: Math.max(limits.runMs, 5 * leaseMs),
      faultMs: Math.max(limits.faultMs, 3 * leaseMs),
    },
  };
}

/** What a file needs besides the steps, to run the same script. */
function changedKeys(before: Timing, { lock, limits }: Timing): readonly string[] {
  const changed = [
    lock.leaseMs !== before.lock.leaseMs && `lock.lease: ${exactDuration(lock.leaseMs)}`,
    lock.renewEveryMs !== before.lock.renewEveryMs && 'lock.renew: off',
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
