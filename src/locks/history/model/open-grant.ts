/** A grant under construction. The holder's name is decoded on demand. */
import { fields } from './event-fields.ts';
import type { ObservationRow } from './event-rows.ts';
import type { ExactNumber } from './event-table.ts';
import type { HistoryGrant, Operation, Sharing } from './history.ts';

export class OpenGrant implements HistoryGrant {
  readonly workerId: number;
  readonly ownerId: number;
  readonly token: ExactNumber | undefined;
  readonly sharing: Sharing | undefined;
  readonly proof: Operation;
  readonly startNs: number;
  readonly grantedNs: number;
  readonly leaseMs: number | undefined;
  readonly renewals: Operation[] = [];
  index = 0;
  depth = 1;
  validUntilNs = Infinity;
  release: Operation | undefined = undefined;
  lossNs = Infinity;
  lossSeq: number | undefined = undefined;
  endNs = Infinity;
  endedBy: ObservationRow | undefined = undefined;

  constructor(
    proof: Operation,
    startNs: number,
    sharing: Sharing | undefined,
    leaseMs: number | undefined,
  ) {
    this.workerId = proof.invoke.id(fields.worker);
    this.ownerId = proof.invoke.id(fields.owner);
    this.token = proof.complete?.exact(fields.fence);
    this.sharing = sharing;
    this.proof = proof;
    this.startNs = startNs;
    this.grantedNs = proof.replyNs;
    this.leaseMs = leaseMs;
  }

  get lock(): string {
    return this.proof.invoke.lock;
  }

  get worker(): string {
    return this.proof.invoke.worker;
  }

  get process(): string {
    return this.proof.invoke.process;
  }

  get owner(): string | undefined {
    return this.proof.invoke.owner;
  }

  get fence(): bigint | undefined {
    return this.proof.complete?.fence;
  }
}
