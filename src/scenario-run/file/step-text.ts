/** Describes steps for plans, progress and timelines. */
import { isCustomFault, isServerFault } from '../../domain/faults/table.ts';
import type { Step } from '../../domain/run/scenario.ts';
import { allWork } from '../../domain/run/sql-work.ts';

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
      return step.worker === undefined ? faultEndText(step.fault) : `${step.worker} resumed`;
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

/** `A CUT way to-server`. A server fault belongs to no worker. */
function faultText(step: Step & { kind: 'fault' }): string {
  const { worker = '', fault } = step;
  const subject = isServerFault(fault) ? 'servers:' : worker;
  return `${subject} ${fault.toUpperCase()}${optionsText(step)}`.trim();
}

/** Each option of a fault, with a space before it. */
export function optionsText({ options }: Step & { kind: 'fault' }): string {
  return Object.entries(options)
    .map(([name, value]) => ` ${name} ${String(value)}`)
    .join('');
}

/** @param id of the step that began the fault. By default, it is the worker and the fault. */
function faultEndText(id: string): string {
  const fault = id.slice(id.indexOf('-') + 1);
  return `end of ${!isCustomFault(fault) && isServerFault(fault) ? fault : id}`;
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

/** Converts a step's text from the wording of earlier releases, which saved plans can contain. */
export function upgradeStepText(text: string): string {
  return text
    .replace(/^\S+ ([A-Z][A-Z\d_-]*)(?= |$)/, (whole, fault: string) =>
      isServerFault(fault.toLowerCase()) ? `servers: ${fault}` : whole,
    )
    .replace(/^end of (\S+)$/, (_, id: string) => faultEndText(id))
    .replace(/ goes on$/, ' continues')
    .replace(/, parked (\S+)$/, (_, park: string) => parkText(park));
}
