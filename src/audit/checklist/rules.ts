/** Which cases answer or fail each point. */
import type { PointId } from '../../domain/audit/checklist.ts';
import type { CaseVerdict, Circumstance } from '../../domain/result/result.ts';
import { primaryFaults } from '../../domain/run/app-faults.ts';
import type { CauseCode } from '../../domain/run/violation.ts';

export interface PointRule {
  /** The faults that can answer the point. Default: every case. */
  readonly faults?: readonly string[];
  /** A pass supports the point only with this. Written steps concern the point if they have it. */
  readonly shownBy?: Circumstance;
  /** The point is open until each subject has been through all of these. */
  readonly requires?: readonly Circumstance[];
  /** Other faults that can fail it. */
  readonly failsUnder?: readonly string[] | 'all';
  /** Default: every invariant. */
  readonly failsOn?: (verdict: CaseVerdict) => boolean;
  /** It needs no invariant about data, and statements say nothing about it. */
  readonly isAboutLockClient?: true;
  /** Without a failover of the deployment, it is a risk. */
  readonly isAboutDeployment?: true;
}

const isDeclared = (verdict: CaseVerdict): boolean => verdict.isDeclared;

function causedBy(...codes: readonly CauseCode[]): (verdict: CaseVerdict) => boolean {
  return ({ cause }) => codes.some((code) => code === cause);
}

const rules: Readonly<Partial<Record<PointId, PointRule>>> = {
  scope: { faults: ['overlap'], shownBy: 'second input', failsOn: causedBy('different-locks') },
  writers: {
    faults: ['overlap', 'error'],
    shownBy: 'second input',
    failsOn: causedBy(
      'no-lock',
      'write-outside-lock',
      'ignored-failed-acquire',
      'continued-after-error',
    ),
  },
  ttl: { faults: ['cut', 'expiry'] },
  owner: {
    faults: ['pause'],
    shownBy: 'late release',
    requires: ['late release'],
    failsUnder: 'all',
    failsOn: ({ invariant }) => ['no-foreign-release', 'no-foreign-renewal'].includes(invariant),
    isAboutLockClient: true,
  },
  failover: {
    faults: [...primaryFaults, 'change-leader'],
    shownBy: 'failover',
    isAboutDeployment: true,
  },
  'fence-checked': {
    faults: ['pause'],
    shownBy: 'resumption',
    requires: ['resumption'],
    failsUnder: ['cut'],
    failsOn: isDeclared,
  },
  idempotence: { faults: ['error', 'crash', 'stop', 'lose-reply'], failsOn: isDeclared },
  'fault-tests': {
    requires: ['pause', 'expiry', 'takeover', 'resumption', 'failover'],
    isAboutDeployment: true,
  },
};

export function ruleOf(id: PointId): PointRule {
  return rules[id] ?? { faults: [] };
}
