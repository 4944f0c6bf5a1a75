/** Sizes the pages of a scan so that each blocks the server only briefly. */

/** Keys scanned per page. `untimed` is the limit where the server's time cannot be measured. */
export const pageKeys = { first: 200, min: 100, untimed: 1000, max: 20_000 };

/** Server time per page. A distant server gets longer pages, but is idle for most of a round trip. */
const budget = { minMs: 4, maxMs: 5, shareOfRoundTrip: 0.1 };
const maxGrowth = 4;

export interface PageCost {
  readonly scanned: number;
  /** How long the script ran. Undefined without scripts, or if TIME is refused. */
  readonly serverMs: number | undefined;
  /** The shortest request so far, less its server time. */
  readonly roundTripMs: number;
}

export function nextPageKeys({ scanned, serverMs, roundTripMs }: PageCost): number {
  const budgetMs = clamp(roundTripMs * budget.shareOfRoundTrip, budget.minMs, budget.maxMs);
  if (serverMs === undefined) return budgetMs === budget.maxMs ? pageKeys.untimed : pageKeys.first;
  const growth = Math.min(maxGrowth, budgetMs / serverMs);
  return clamp(Math.round(scanned * growth), pageKeys.min, pageKeys.max);
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, value));
}
