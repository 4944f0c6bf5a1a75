/**
 * Faults that simulate an operator: deleting a holder's record, revoking its lease or ending its
 * session. They are instant and leave nothing to undo.
 */
import { z } from 'zod';
import { notApplied } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import type { Intervention, InterventionName, ObservedEnd } from '../protocol/protocol.ts';
import type { SystemFault, SystemFaultContext } from './system-fault.ts';
import { type ActiveFault, declaredFault } from './fault.ts';

/** Describes an intervention and the end causes that the observer may report for it. */
export interface InterventionKind {
  readonly name: InterventionName;
  readonly title: string;
  readonly causes: readonly ObservedEnd['cause'][];
  /** The message for protocols that do not support it. */
  readonly needs: string;
}

const requestTimeoutMs = 2000;

/** @param broken replaces the protocol's injector, so that tests can verify the evidence */
export function createIntervention(kind: InterventionKind, broken?: Intervention): SystemFault {
  const { name, title, needs } = kind;
  return {
    ...declaredFault(name),
    title,
    options: z.strictObject({}),
    undo: 'nothing to undo: the lock record was removed',
    unavailable({ protocol }) {
      return protocol.interventions?.[name] === undefined ? needs : undefined;
    },
    begin: (context) => intervene(context, kind, broken ?? context.protocol.interventions?.[name]),
  };
}

async function intervene(
  context: SystemFaultContext,
  { name, causes }: InterventionKind,
  act: Intervention | undefined,
): Promise<ActiveFault> {
  const { worker, owner, lock, observer, target, nowNs } = context;
  const held = await observer.state(lock);
  if (act === undefined || owner === undefined || held.kind !== 'held' || held.owner !== owner) {
    throw notApplied(`${worker.id} does not hold the lock, so ${name} cannot be applied`);
  }
  await context.willDo(`${name} of the grant of worker ${worker.id}`, { type: 'ends-with-run' });
  const clientName = 'fencepost-operator';
  const shown = await act({ target, requestTimeoutMs, clientName }, lock, owner);
  if (shown === undefined) throw notApplied(`the server no longer shows a grant for ${worker.id}`);
  const after = await observer.state(lock);
  const end = await observer.end(lock, owner);
  const evidence: readonly Evidence[] = [
    { source: 'server', atNs: nowNs(), ...shown },
    {
      source: 'observer connection',
      atNs: nowNs(),
      fact: `${end.cause}: ${end.witness}`,
      proves: `the fault ended the grant of ${worker.id}`,
      holds: !(after.kind === 'held' && after.owner === owner) && causes.includes(end.cause),
    },
  ];
  return { target: worker.id, evidence, end: () => Promise.resolve([]) };
}
