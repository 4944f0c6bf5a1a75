/** Works out which of the user's commands a run will execute, and how many servers go down. Pure. */
import { UsageError } from '../../base/domain/errors.ts';
import {
  type ServerAbility,
  isInjection,
  isRecovery,
  recoveryOf,
} from '../fault-table/server-command.ts';
import { failoverMeansOf, type ServerSource } from '../drivers/server-source.ts';
import type { ClusterHealth, ReplicaSet } from '../protocol/cluster-access.ts';
import {
  dataHazard,
  isKilledAfterFailover,
  replicaSetsOf,
  restartRisk,
  type FailoverMeans,
  type Hazard,
} from '../protocol/survival.ts';
import { longestHoldMs } from '../model/cluster-report.ts';
import {
  faultHazards,
  serversInRole,
  type FaultAction,
  type FaultOn,
  type FaultOptions,
  type ServerRole,
} from './fault.ts';

export interface FaultBegin {
  readonly id: string;
  readonly fault: FaultOn<never>;
  readonly options: FaultOptions;
}

/** The server faults of one scenario or trial, in order. */
export interface FaultSequence {
  readonly name: string;
  readonly steps: readonly (FaultBegin | { readonly ends: string })[];
  readonly executions: number;
}

export interface PlannedAction {
  readonly action: ServerAbility;
  /** Absent for `failover`. */
  readonly server?: string;
}

export interface SequenceOutage {
  readonly name: string;
  readonly executions: number;
  /** Those of one execution. */
  readonly actions: readonly PlannedAction[];
  readonly mostDown: number;
  /** For how long before the kill of a primary its acknowledged writes can be lost. 0 if none can. */
  readonly writeLossMs: number;
  /** Empty if the cluster survives each fault. */
  readonly hazards: readonly Hazard[];
}

export interface OutagePlan {
  readonly sequences: readonly SequenceOutage[];
  readonly kills: number;
  /** All the servers that a fault is acting on. */
  readonly mostDown: number;
  readonly writeLossMs: number;
  /** A primary is killed that can restart before it is replaced. */
  readonly mayLoseAllData: boolean;
  /** The current primaries whose replicas copy whatever they have after a restart. */
  readonly copiedPrimaries: readonly string[];
  /** The replica on which `freeze` is tried first, if a primary with asynchronous replicas will be frozen. */
  readonly trialReplica: string | undefined;
}

type Source = Pick<ServerSource, 'target' | 'members' | 'can' | 'protectsData'>;

/**
 * @param health gives the current roles. They change with each failover, but the counts do not.
 * @throws {UsageError} `fault-unavailable` if a fault would begin while another has a server down
 */
export function planOutages(
  sequences: readonly FaultSequence[],
  source: Source,
  health: ClusterHealth,
): OutagePlan {
  const planned = sequences.map((sequence) => {
    const simulation = new Simulation(source, health);
    for (const step of sequence.steps) {
      if ('ends' in step) simulation.end(step.ends);
      else simulation.begin(step, sequence.name);
    }
    simulation.end(undefined);
    const { name, executions } = sequence;
    const { actions, mostDown, writeLossMs, mayLoseAllData, hazards, trialReplica } = simulation;
    const outage = { name, executions, actions, mostDown, writeLossMs, hazards };
    return { ...outage, mayLoseAllData, trialReplica };
  });
  return {
    sequences: planned.filter(({ actions }) => actions.length > 0),
    kills: planned.reduce((sum, one) => sum + one.executions * killsOf(one), 0),
    mostDown: Math.max(0, ...planned.map(({ mostDown }) => mostDown)),
    writeLossMs: Math.max(0, ...planned.map(({ writeLossMs }) => writeLossMs)),
    mayLoseAllData: planned.some(({ mayLoseAllData }) => mayLoseAllData),
    copiedPrimaries: copiedSetsOf(health).map(({ primary }) => primary),
    trialReplica: planned.find(({ trialReplica }) => trialReplica !== undefined)?.trialReplica,
  };
}

/** Each fault once. */
export function faultsIn(sequences: readonly FaultSequence[]): readonly FaultOn<never>[] {
  const steps = sequences.flatMap((sequence) => sequence.steps);
  return [...new Set(steps.flatMap((step) => ('fault' in step ? step.fault : [])))];
}

function copiedSetsOf(health: ClusterHealth): readonly ReplicaSet[] {
  return replicaSetsOf(health).filter(({ asynchronous }) => asynchronous !== undefined);
}

function killsOf({ actions }: SequenceOutage): number {
  return actions.filter(({ action }) => action === 'kill').length;
}

class Simulation {
  readonly actions: PlannedAction[] = [];
  mostDown = 0;
  writeLossMs = 0;
  mayLoseAllData = false;
  trialReplica: string | undefined;
  readonly hazards: Hazard[] = [];
  readonly #source: Source;
  readonly #health: ClusterHealth;
  readonly #means: FailoverMeans;
  readonly #down = new Map<string, { readonly undo: ServerAbility; readonly stepId: string }>();

  constructor(source: Source, health: ClusterHealth) {
    this.#source = source;
    this.#health = health;
    this.#means = failoverMeansOf(source);
  }

  begin({ id, fault, options }: FaultBegin, sequence: string): void {
    const actions = fault.actions?.(this.#source.target.kind, options) ?? [];
    const thawsReplicas = actions.some(
      ([action, role]) => action === 'thaw' && role === 'replicas',
    );
    const active = [...this.#down.values()].find(({ undo }) => undo !== 'thaw' || !thawsReplicas);
    if (active !== undefined) {
      throw new UsageError(
        `${sequence}: ${fault.name} would begin while step ${active.stepId} has a server down`,
        {
          code: 'fault-unavailable',
          hint: 'a live cluster must be whole before each fault: end the first fault, split the scenario, or use --lab',
        },
      );
    }
    const isHeld = [...this.#down.values()].some(({ undo }) => undo === 'thaw');
    for (const [action, role] of this.#withLateKill(actions)) {
      if (role === 'primary' && this.#source.can(action)) this.#actOnPrimary(action, isHeld);
      if (role !== undefined)
        for (const server of this.#inRole(role)) this.#act(action, server, id);
      else if (this.#source.can(action)) this.actions.push({ action });
    }
    const possible = actions.filter(([action]) => this.#source.can(action));
    this.hazards.push(...faultHazards(fault, possible, this.#health));
  }

  /** @param id undefined at the end of the sequence */
  end(id: string | undefined): void {
    for (const [server, { undo, stepId }] of this.#down) {
      if (id === undefined || id === stepId) this.#act(undo, server, stepId);
    }
  }

  /** A primary with asynchronous replicas is frozen where a fault would kill it, and is killed after the failover. */
  #withLateKill(actions: readonly FaultAction[]): readonly FaultAction[] {
    const isOn = (wanted: ServerAbility): ((action: FaultAction) => boolean) => {
      return ([action, role]) => action === wanted && role === 'primary';
    };
    const isLate = copiedSetsOf(this.#health).some((set) =>
      isKilledAfterFailover(set, this.#means),
    );
    if (!isLate || !actions.some(isOn('kill'))) return actions;
    return [
      ['freeze', 'primary'],
      ...actions.filter((one) => !isOn('kill')(one) && !isOn('start')(one)),
      ['kill', 'primary'],
      ...actions.filter(isOn('start')),
    ];
  }

  /** @param isHeld the replicas were frozen when the fault began */
  #actOnPrimary(action: ServerAbility, isHeld: boolean): void {
    if (action === 'freeze')
      this.trialReplica ??= copiedSetsOf(this.#health).flatMap(({ replicas }) => replicas)[0];
    if (action !== 'kill') return;
    for (const set of replicaSetsOf(this.#health)) {
      if (set.asynchronous === undefined) continue;
      const lossMs = isHeld ? longestHoldMs : set.asynchronous.lagMs;
      this.writeLossMs = Math.max(this.writeLossMs, lossMs);
      this.mayLoseAllData ||= restartRisk(set, this.#means) !== undefined;
      const hazard = dataHazard(set, this.#means);
      if (hazard !== undefined) this.hazards.push(hazard);
    }
  }

  #inRole(role: ServerRole): readonly string[] {
    const members = this.#source.members.map(({ name }) => name);
    return serversInRole(role, this.#health.replicaSet ?? { primary: '', replicas: [] }, members);
  }

  #act(action: ServerAbility, server: string, stepId: string): void {
    if ((isRecovery(action) && !this.#down.delete(server)) || !this.#source.can(action)) return;
    this.actions.push({ action, server });
    if (action === 'kill' && this.#down.get(server)?.undo === 'thaw')
      this.actions.push({ action: 'thaw', server });
    if (isInjection(action)) this.#down.set(server, { undo: recoveryOf(action), stepId });
    this.mostDown = Math.max(this.mostDown, this.#down.size);
  }
}
