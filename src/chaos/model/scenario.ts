/** A validated scenario: its steps, workers and invariants. Plain data. */
import type { TargetKind } from '../../base/domain/target.ts';
import type { Verdict } from './verdict.ts';
import type { SituationId, SqlWork, Takeover } from './sql-work.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { Span } from '../../base/domain/span.ts';

export type AcceptRule = 'greater' | 'greater-or-equal' | 'any';

export type ResourceKind = 'orders' | 'stock' | 'effects' | 'tasks' | 'sql';

export interface StepExpectation {
  readonly outcome?: 'ok' | 'fail' | 'unknown';
  readonly code?: string;
  readonly accepted?: boolean;
}

export type Step = { readonly id: string; readonly line: number } & (
  | {
      readonly kind: 'acquire';
      readonly worker: string;
      /** Overrides the scenario's lock. */
      readonly lock?: string;
      /** How long to wait for a busy lock; undefined tries once. */
      readonly wait?: Span;
      /** Runs in the background until a `go` step awaits it. */
      readonly later?: boolean;
      /** The lock may be granted or busy. */
      readonly optional?: true;
      readonly park?: string;
      readonly expect?: StepExpectation;
    }
  | {
      readonly kind: 'renew' | 'release' | 'confirm';
      readonly worker: string;
      /** `release` only: overrides the scenario's lock. */
      readonly lock?: string;
      readonly park?: string;
      readonly expect?: StepExpectation;
    }
  | {
      readonly kind: 'business';
      readonly worker: string;
      /** `close-order`, `pay-order`, `release-stock`, `write`, `effect`, `checkpoint`. */
      readonly action: string;
      readonly subject: string;
      /** Idempotency key of the effect; undefined: one per action and subject. */
      readonly operation?: string;
      readonly value?: string;
      /** A `write` that runs the user's statements, up to the stop in `value`. */
      readonly isWork?: true;
      /** The worker refuses the action if it knows that its lease has ended. */
      readonly selfCheck?: boolean;
      /** Accesses the resource without a grant, even if the worker has one. */
      readonly bypass?: boolean;
      /** Park point inside the operation. The step ends when the worker reports `parked`. */
      readonly park?: string;
      readonly expect?: StepExpectation;
    }
  /** Resumes a parked worker. Ends with the result of the parked or `later` operation. */
  | { readonly kind: 'go'; readonly worker: string; readonly expect?: StepExpectation }
  | {
      readonly kind: 'wait';
      /** The state on the service: no record, held by `worker`, or not held by `worker`. */
      readonly until: 'absent' | 'held-by' | 'free-or-other';
      readonly worker?: string;
      readonly within: Span;
      /** How the hold must have ended. `expired` is proven by the server's clock, as a fault is. */
      readonly cause: 'expired' | 'any';
    }
  | {
      readonly kind: 'fault';
      readonly fault: string;
      readonly worker?: string;
      readonly options: Readonly<Record<string, string | number | boolean>>;
      /** The fault is undone at the latest after this span. */
      readonly lifetime: Span;
    }
  /** Ends a fault begun by the step with id `fault`. */
  | { readonly kind: 'end-fault'; readonly fault: string; readonly worker?: string }
);

export interface ControlSpec {
  /** Mutation role: `resource-accepts-any`, `release-without-owner-check` … */
  readonly mutate: string;
  readonly expect: Readonly<Record<string, Verdict>>;
}

/** A custom program that implements the worker protocol. */
export interface WorkerProgram {
  readonly command: readonly [string, ...string[]];
  /** The working directory: the folder of the scenario file. */
  readonly folder: string;
  /** The targets that its client library supports. */
  readonly targets?: readonly TargetKind[] | undefined;
  /** The servers that it may use without a proxy, as `HOST:PORT`. */
  readonly allowAddresses?: readonly string[] | undefined;
  readonly refuseAddresses?: readonly string[] | undefined;
}

export interface Scenario {
  readonly name: string;
  readonly title: string;
  readonly seed: string | undefined;
  readonly protocol: string;
  readonly lock: {
    readonly name: string;
    readonly leaseMs: number;
    readonly renewEveryMs: number | undefined;
    /** The renewal timer silently stops after this many renewals. */
    readonly renewals?: number | undefined;
    /** `resource`: the resource's database issues each grant's token, instead of the lock. */
    readonly fence?: 'resource' | undefined;
  };
  readonly resource: {
    readonly kind: ResourceKind;
    readonly accept: AcceptRule;
    /** The stock is in a separate database, so no transaction spans it and the orders. */
    readonly stockApart?: boolean | undefined;
    /** The user's statements, for the kind `sql`. */
    readonly work?: SqlWork;
  };
  readonly workers: readonly string[];
  /** The program of every worker. Undefined means the built-in worker. */
  readonly worker: WorkerProgram | undefined;
  readonly limits: { readonly runMs: number; readonly faultMs: number };
  /** Empty if scenarios are still to be generated from `resource.work`. */
  readonly steps: readonly Step[];
  readonly invariants: readonly InvariantSpec[];
  readonly reportOnly: readonly InvariantSpec[];
  readonly controls: readonly ControlSpec[];
  readonly expect: Readonly<Record<string, Verdict>>;
  /** The reason for each expected verdict, by invariant name. */
  readonly reasons: Readonly<Record<string, string>>;
  /** The kinds of target to which an entry of `expect` is limited. */
  readonly expectOn?: Readonly<Record<string, readonly string[]>>;
  /** It is the work of `run core`: the default work, or the statements of a file. */
  readonly isCore?: true;
  /** The user's statements bind the lock's token. */
  readonly needsFence?: boolean;
  /** Scenarios are generated for each column of the matrix, because its faults differ. */
  readonly onlyColumn?: string;
  readonly generated?: {
    readonly situation: SituationId;
    /** If false, an invariant that this scenario does not exercise is only reported. */
    readonly exercisesAll: boolean;
    /** The steps, as lines of a scenario file. */
    readonly yaml: readonly string[];
    /** Absent if the steps run as they are. Otherwise, the scenarios of a group share one injection. */
    readonly group?: {
      /** The name of the scenario that reports all orders of the situation. */
      readonly name: string;
      /** The single order that this scenario reports. Undefined if it reports all. */
      readonly turns: string | undefined;
    };
    /** It reports all orders of a situation, some of which also have their own scenario. */
    readonly isSummary?: boolean;
    readonly takeover?: Takeover;
  };
}

/** The ID used in verdicts and expectations, such as `mutual-exclusion:service`. */
export function invariantId(spec: Pick<InvariantSpec, 'name' | 'level'>): string {
  return spec.level === undefined ? spec.name : `${spec.name}:${spec.level}`;
}
