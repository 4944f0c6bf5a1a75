/** The claims with which a job tries to keep an invoice to itself. */
import type { Random } from '../random.ts';
import { column, type Expression } from './expression.ts';
import { claimKey, leaseMs, timeColumn, type Request, type Work } from './job.ts';

export interface Claim extends Pick<Work, 'traits' | 'steps' | 'ignored'> {
  /** What it adds to the row of an invoice. */
  readonly columns: Readonly<Record<string, number>>;
}

export const noClaim: Claim = { traits: [], steps: [], ignored: [], columns: {} };

/** A job that finds the claim taken leaves the work to its owner, and exits 0. */
export function claim(random: Random, id: number): Claim {
  if (random.chance(0.5)) return keyClaim(random.pick([leaseMs, 2 * leaseMs, undefined]));
  return random.chance(0.7)
    ? rowClaim(id, timeColumn, { msFromNow: 0 }, { msFromNow: leaseMs })
    : rowClaim(id, 'claimed', 1, 1);
}

function keyClaim(ttlMs: number | undefined): Claim {
  return {
    traits: [`claim in a key ${ttlMs === undefined ? 'without a TTL' : `for ${ttlMs} ms`}`],
    steps: [{ send: { kind: 'claim-key', ttlMs }, orExit: 0 }],
    ignored: [claimKey],
    columns: {},
  };
}

/** The claim is free while its column is below `limit`. */
function rowClaim(id: number, name: string, limit: Expression, value: Expression): Claim {
  const isFree: Expression = [column(name), '<', limit];
  const isDue: Expression = [0, '<', column('due')];
  const send: Request = {
    kind: 'update',
    table: 'invoice',
    id,
    set: { [name]: value },
    where: [isDue, 'AND', isFree],
  };
  return {
    traits: [`claim in the column ${name}`],
    steps: [{ send, orExit: 0 }],
    ignored: [`invoice.${name}`],
    columns: { [name]: 0 },
  };
}
