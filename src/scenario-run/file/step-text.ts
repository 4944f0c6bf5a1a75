/** Describes steps for plans, progress and timelines. */
import { isCustomFault, isServerFault } from '../../chaos/fault-table/table.ts';
import type { Step } from '../../chaos/model/scenario.ts';
import { allWork } from '../../chaos/model/sql-work.ts';

const verbs: Readonly<Record<string, string>> = {
  acquire: 'acquires',
  renew: 'renews',
  confirm: 'confirms',
  release: 'releases',
  'close-order': 'closes',
  'pay-order': 'pays',
  'release-stock': 'releases stock',
  write: 'writes',
  effect: 'performs',
  'claim-task': 'claims',
  checkpoint: 'checkpoints',
  enqueue: 'commits the command',
  relay: 'sends the command',
};

/** `A closes o-42, suspended before send`. */
export function stepText(step: Step): string {
  switch (step.kind) {
    case 'wait':
      return waitText(step);
    case 'fault':
      return faultText(step);
    case 'end-fault':
      return step.worker === undefined ? `end of ${step.fault}` : `${step.worker} resumed`;
    case 'go':
      return `${step.worker} continues`;
    case 'business':
      return businessText(step) + parkText(step.park);
    case 'acquire':
    case 'renew':
    case 'confirm':
    case 'release':
      return doing(step.worker, step.kind) + lockText(step.lock) + parkText(step.park);
  }
}

function businessText({
  worker,
  action,
  subject,
  isWork,
  value = allWork,
}: Step & { kind: 'business' }): string {
  if (isWork !== true) return `${doing(worker, action)} ${subject}`;
  return `${worker} works ${value === allWork ? 'to the end' : `through statement ${value}`}`;
}

/** `A CUT way to-server`. */
function faultText(step: Step & { kind: 'fault' }): string {
  return `${step.worker ?? ''} ${step.fault.toUpperCase()}${optionsText(step)}`.trim();
}

/** Each option of a fault, with a space before it. */
export function optionsText({ options }: Step & { kind: 'fault' }): string {
  return Object.entries(options)
    .map(([name, value]) => ` ${name} ${String(value)}`)
    .join('');
}

/**
 * The text of a step for a reader, in which a server fault belongs to no worker. A plan keeps the
 * worker, because its hash covers that text.
 */
export function shownStepText(text: string): string {
  const [, begun] = /^\S+ ([A-Z][A-Z\d_-]*)(?: |$)/.exec(text) ?? [];
  if (begun !== undefined && isServerFault(begun.toLowerCase()))
    return text.replace(/^\S+/, 'servers:');
  // By default, the ID of a step is its worker and its fault.
  const [, ended = ''] = /^end of [^-]+-(\S+)$/.exec(text) ?? [];
  return !isCustomFault(ended) && isServerFault(ended) ? `end of ${ended}` : text;
}

function doing(worker: string, action: string): string {
  return `${worker} ${verbs[action] ?? action}`;
}

function waitText({ until, worker = '' }: Step & { kind: 'wait' }): string {
  if (until === 'absent') return 'lock absent';
  return until === 'held-by' ? `lock held by ${worker}` : `lock not held by ${worker}`;
}

function lockText(lock: string | undefined): string {
  return lock === undefined ? '' : ` ${lock}`;
}

function parkText(park: string | undefined): string {
  return park === undefined ? '' : `, suspended ${park.replace('-', ' ')}`;
}
