/** The lease table of the business database over one connection: what client and observer share. */
import { randomBytes } from 'node:crypto';
import { observationFailed } from '../../../chaos/protocol/observation.ts';
import {
  leaseReply,
  type LeaseRequest,
  type LeaseStep,
} from '../../../chaos/services/resource/lease-request.ts';
import { ResourceClient } from '../../../chaos/services/resource/resource-client.ts';
import type { ProtocolContext, Reply } from '../../../chaos/protocol/protocol.ts';

/** A row of the table as text. */
export type ResourceLeaseRow = Readonly<Record<string, string | null>>;

export class ResourceLeaseTable {
  readonly #client: ResourceClient;
  readonly #id = randomBytes(4).toString('hex');
  #requests = 0;

  constructor({ target, requestTimeoutMs }: Pick<ProtocolContext, 'target' | 'requestTimeoutMs'>) {
    this.#client = new ResourceClient(target.endpoints[0], requestTimeoutMs);
  }

  /** The rows that met the condition. */
  async request(
    step: LeaseStep,
    what: Omit<LeaseRequest, 'kind' | 'requestId' | 'step'>,
  ): Promise<Reply<{ rows: readonly ResourceLeaseRow[] }>> {
    const request: LeaseRequest = { kind: 'lease', requestId: this.#nextId(), step, ...what };
    const answer = await this.#client.call(request, leaseReply);
    if (answer.outcome !== 'ok') return answer;
    const { reply } = answer;
    if ('rows' in reply) return { outcome: 'ok', rows: reply.rows };
    const outcome = reply.code === 'commit-unknown' ? 'unknown' : 'fail';
    return { outcome, code: reply.code, detail: reply.error };
  }

  /** The next number of `lock`, taken before the lock is. */
  async draw(lock: string): Promise<Reply<{ fence: string }>> {
    const request = { kind: 'draw', requestId: this.#nextId(), subject: lock } as const;
    const answer = await this.#client.draw(request);
    if (answer.outcome !== 'ok') return answer;
    if ('fence' in answer.reply) return { outcome: 'ok', fence: answer.reply.fence };
    return { outcome: 'fail', code: 'sql-error', detail: answer.reply.error };
  }

  close(): void {
    this.#client.close();
  }

  #nextId(): string {
    this.#requests += 1;
    return `${this.#id}/${this.#requests}`;
  }
}

/** @throws {TargetError} `observation-failed` */
export async function read(
  requested: Promise<Reply<{ rows: readonly ResourceLeaseRow[] }>>,
): Promise<readonly ResourceLeaseRow[]> {
  const reply = await requested;
  if (reply.outcome === 'ok') return reply.rows;
  throw observationFailed(
    `the lease table could not be read: ${reply.detail ?? reply.code}`,
    'check that the database is running and reachable, then repeat the run',
  );
}
