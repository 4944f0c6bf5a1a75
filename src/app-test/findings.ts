/** Explains each violated invariant: the interleaving, the usual fix, and how to repeat it. */
import {
  lockChannel,
  type Finding,
  type TrialEvent,
  type TrialReport,
  type Violation,
} from '../domain/run/app-report.ts';
import { appFaultNames, type AppFaultName } from '../domain/run/app-faults.ts';
import { appFaults } from './faults/registry.ts';
import { violatedInvariants, violates } from './sweep.ts';

const lockFixes: Readonly<Record<string, string>> = {
  'no-foreign-release':
    'Use a unique owner token, and compare it in the same atomic step that deletes or replaces the lock',
  'no-foreign-renewal':
    'Use a unique owner token, and compare it in the same atomic step that extends the lock',
  'lock-expires': 'Set the expiry in the request that creates the lock',
};
const maxRequestsPerStep = 6;
const maxRequestChars = 60;

/** @param command the `fencepost test` command line, without `--only` */
export function findingsOf(trials: readonly TrialReport[], command: string): readonly Finding[] {
  return appFaultNames.flatMap((fault) =>
    findingsOfFault(
      trials.filter((trial) => trial.fault === fault),
      command,
    ),
  );
}

function findingsOfFault(trials: readonly TrialReport[], command: string): readonly Finding[] {
  return violatedInvariants(trials).flatMap((invariant) => {
    const violating = trials.filter((one) => violates(one, invariant));
    const trial = violating.find(({ expiry }) => expiry !== 'shortened') ?? violating[0];
    const violation = trial?.violations.find((one) => one.invariant === invariant);
    if (trial === undefined || violation === undefined) return [];
    return {
      ...violation,
      fault: trial.fault,
      trial: trial.id,
      expiry: trial.expiry,
      confirmed: trial.expiry !== 'shortened',
      interleaving: interleaving(trial.events),
      fix: `${fixFor(violation, trial.fault)} (docs/fixing-violations.md).`,
      replay: `${command} --only ${trial.id}`,
    };
  });
}

function fixFor({ kind, invariant }: Violation, fault: AppFaultName): string {
  if (fault === 'lose-reply' && invariant === 'lock-expires')
    return 'Create the lock with its expiry, and look for your own lock before you retry an acquire';
  if (kind === 'at-most-once')
    return 'Send the same idempotency key and body in every attempt, or claim the work with a conditional write first';
  return lockFixes[invariant] ?? appFaults[fault].fix;
}

/** One sentence for each stretch in which a single instance acts. */
function interleaving(events: readonly TrialEvent[]): readonly string[] {
  const stretches: TrialEvent[][] = [];
  const holders = new Set<string>();
  for (const event of events.slice(events.findIndex(({ kind }) => kind === 'acquire'))) {
    if (event.kind === 'acquire') holders.add(event.instance);
    const preparesLock = event.writes === false || event.channel === lockChannel;
    if (preparesLock && !holders.has(event.instance)) continue;
    const previous = stretches.at(-1)?.at(-1);
    const continues =
      previous?.instance === event.instance &&
      previous.kind !== 'expire' &&
      event.kind !== 'expire';
    if (continues) stretches.at(-1)?.push(event);
    else stretches.push([event]);
  }
  return stretches.map((stretch) => {
    const requests = stretch.filter(({ kind }) => kind === 'request');
    const writes =
      requests.length > maxRequestsPerStep
        ? requests.filter((one) => one.writes === true)
        : requests;
    const shown =
      stretch.at(-1)?.kind === 'pause'
        ? writes.slice(-maxRequestsPerStep)
        : writes.slice(0, maxRequestsPerStep);
    const phrases = stretch.map((event) =>
      event.kind !== 'request' || shown.includes(event) ? phrase(event) : '…',
    );
    return `${stretch[0]?.instance ?? ''} ${phrases.filter((text, index) => text !== phrases[index - 1]).join('; ')}.`;
  });
}

function phrase({ kind, text, reply = 'not delivered' }: TrialEvent): string {
  const short = text.length > maxRequestChars ? `${text.slice(0, maxRequestChars - 1)}…` : text;
  const phrases: Record<TrialEvent['kind'], string> = {
    request: `sent ${short}${reply === 'ok' ? '' : ` (${reply})`}`,
    acquire: `acquired ${text}`,
    release: 'released the lock',
    pause: `was paused before ${text}`,
    expire: `lost the lock: ${text === 'natural' ? 'its lease expired' : 'fencepost ended its lease early'}`,
    hold: `was held before ${short}`,
    blocked: `was blocked by ${text}`,
    resume: 'resumed',
    fault: text,
  };
  return phrases[kind];
}
