/** The identity of a grant: what a release compares, and the token that names it. */
import { createHash } from 'node:crypto';
import type { IdentityRecord, LockIdentity, LockSnapshot } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { DatabaseSession } from './dialect.ts';
import type { LeaseRow } from './row-statements.ts';
import type { GrantMarks } from '../../../locks/model/grant-marks.ts';

export interface RowGrant {
  readonly table: Text;
  readonly row: LeaseRow;
  /** Another grant to the same owner would differ only in its expiry or heartbeat. */
  readonly canRepeat?: boolean;
}

export interface SessionGrant {
  readonly session: DatabaseSession;
  readonly condition: string;
  /** Set if the grant is this transaction of the session, and not one named lock. */
  readonly transaction?: string | undefined;
  /** Of the connection that read it. */
  readonly generation: number;
}

/** Most listings print no identity, so its two parts are computed on use. */
export class GrantIdentity implements LockIdentity {
  readonly #clusterId: string;
  readonly #grant: RowGrant | SessionGrant;
  readonly #readAtMs = performance.now();

  constructor(clusterId: string, grant: RowGrant | SessionGrant) {
    this.#clusterId = clusterId;
    this.#grant = grant;
  }

  get expect(): string {
    const grant = this.#grant;
    // The token must not depend on what the account may see of a session.
    const parts =
      'row' in grant
        ? [
            grant.table,
            grant.row.key,
            grant.row.owner,
            grant.row.acquired,
            grant.row.fence,
            grant.row.version,
          ]
        : [grant.session.id, grant.condition, grant.transaction ?? []].flat();
    return `s1.${createHash('sha256')
      .update(JSON.stringify([this.#clusterId, parts]))
      .digest('hex')
      .slice(0, 12)}`;
  }

  /** A session can release a named lock and acquire it again without leaving a trace. */
  get marks(): GrantMarks | undefined {
    const grant = this.#grant;
    const readAtMs = Math.round(Date.now() - (performance.now() - this.#readAtMs));
    if (!('row' in grant)) return this.isTransaction ? undefined : { readAtMs };
    if (grant.canRepeat !== true) return undefined;
    const { renewal } = grant.row;
    if (renewal === null) return { readAtMs, lease: { kind: 'never' } };
    const digest = createHash('sha256').update(renewal).digest('hex').slice(0, 6);
    return { readAtMs, lease: { kind: 'stored', digest } };
  }

  get isTransaction(): boolean {
    return 'transaction' in this.#grant && this.#grant.transaction !== undefined;
  }

  get record(): IdentityRecord {
    return Buffer.from(JSON.stringify(this.#grant)).toString('base64') as IdentityRecord;
  }

  toJSON(): LockIdentity {
    return { expect: this.expect, record: this.record };
  }

  /** The grant was read at or before this monotonic time. */
  static readAtMs({ identity }: LockSnapshot): number {
    return identity instanceof GrantIdentity ? identity.#readAtMs : performance.now();
  }

  /** Undefined unless this process read the lock: a stored identity never becomes a statement. */
  static of({ identity }: LockSnapshot): RowGrant | SessionGrant | undefined {
    return identity instanceof GrantIdentity ? identity.#grant : undefined;
  }
}
