/**
 * Some clients write the same record each time they acquire a lock, so its identity does not name
 * one grant. Marks are what else can tell two such grants apart. `--expect` carries them after an
 * `@`, as in `r1.5be2c07d@mxk3q1ab.dn5c0.f12`. Pure.
 */

export interface GrantMarks {
  /** When the grant was read, in epoch milliseconds on the reader's clock. */
  readonly readAtMs: number;
  /** Missing if the lease is unknown, or moves for reasons other than a new grant. */
  readonly lease?: LeaseMark | undefined;
  /** The fencing counter, in decimal. */
  readonly counter?: string | undefined;
}

export type LeaseMark =
  | { readonly kind: 'never' }
  /** The holder's own lease has run out, while its record remains. */
  | { readonly kind: 'ended' }
  /** In epoch milliseconds, on the server's clock if that can be read. */
  | { readonly kind: 'deadline'; readonly atMs: number; readonly toleranceMs: number }
  /** A digest of the stored expiry or heartbeat. */
  | { readonly kind: 'stored'; readonly digest: string };

/** The parts of an `--expect` value. Values without marks name only the record. */
export interface ExpectedGrant {
  readonly identity: string;
  readonly marks: GrantMarks | undefined;
}

interface MarkedIdentity {
  readonly expect: string;
  readonly marks?: GrantMarks | undefined;
}

/**
 * The value to print for `--expect`.
 * @param isRenewing the holder was seen to renew, so that its deadline is expected to move
 */
export function expectValue({ expect, marks }: MarkedIdentity, isRenewing = false): string {
  if (marks === undefined) return expect;
  const { readAtMs, lease, counter } = marks;
  const parts = [
    readAtMs.toString(36),
    ...(lease === undefined || isRenewing ? [] : [leasePart(lease, readAtMs)]),
    ...(counter === undefined ? [] : [`f${counter}`]),
  ];
  return `${expect}@${parts.join('.')}`;
}

function leasePart(lease: LeaseMark, readAtMs: number): string {
  if (lease.kind === 'never') return 'n';
  if (lease.kind === 'ended') return 'e';
  return lease.kind === 'stored' ? `s${lease.digest}` : `d${(lease.atMs - readAtMs).toString(36)}`;
}

const markedValue =
  /^(?<identity>[^@]+)@(?<at>[\da-z]{8,9})(?:\.(?<lease>n|e|d-?[\da-z]{1,11}|s[\da-f]{6}))?(?:\.f(?<counter>\d+))?$/;

/** A value with malformed marks is returned whole as the identity, which then matches no grant. */
export function parseExpect(value: string): ExpectedGrant {
  const { identity, at, lease, counter } = markedValue.exec(value)?.groups ?? {};
  if (identity === undefined || at === undefined) return { identity: value, marks: undefined };
  const readAtMs = Number.parseInt(at, 36);
  const mark = lease === undefined ? undefined : parseLease(lease, readAtMs);
  return { identity, marks: { readAtMs, lease: mark, counter } };
}

function parseLease(part: string, readAtMs: number): LeaseMark {
  if (part === 'n') return { kind: 'never' };
  if (part === 'e') return { kind: 'ended' };
  const rest = part.slice(1);
  return part.startsWith('s')
    ? { kind: 'stored', digest: rest }
    : { kind: 'deadline', atMs: readAtMs + Number.parseInt(rest, 36), toleranceMs: 0 };
}

/** Describes a change of the fencing counter, which shows a later grant. */
export function counterChange(
  before: GrantMarks | undefined,
  now: GrantMarks | undefined,
): string | undefined {
  const [from, to] = [before?.counter, now?.counter];
  return from === undefined || to === undefined || from === to
    ? undefined
    : `its fencing token went from ${from} to ${to}`;
}

/** Whether the lease was set again between two reads, by a renewal or by a new grant. */
export function hasNewLease(before: GrantMarks | undefined, now: GrantMarks | undefined): boolean {
  const [from, to] = [before?.lease, now?.lease];
  if (from === undefined || to === undefined || to.kind === 'ended') return false;
  if (from.kind === 'deadline' && to.kind === 'deadline')
    return Math.abs(to.atMs - from.atMs) > Math.max(from.toleranceMs, to.toleranceMs);
  if (from.kind === 'stored' && to.kind === 'stored') return from.digest !== to.digest;
  return from.kind !== to.kind;
}

/** Whether a later grant to the same owner would change one of these marks. */
export function showsNextGrant({ lease, counter }: GrantMarks): boolean {
  return counter !== undefined || (lease !== undefined && lease.kind !== 'never');
}
