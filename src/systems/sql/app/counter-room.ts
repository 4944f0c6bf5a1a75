/** Decides whether a counter can skip values. */

export interface CounterRange {
  readonly position: bigint;
  readonly increment: bigint;
  readonly min: bigint;
  readonly max: bigint;
}

/** The number of values that must remain for the program. */
const reserve = 1000n;

/** @returns the position after that many steps, or undefined if too few values would remain */
export function advanced(counter: CounterRange, steps: number): bigint | undefined {
  const { position, increment, min, max } = counter;
  const next = position + BigInt(steps) * increment;
  const last = next + reserve * increment;
  return last >= min && last <= max ? next : undefined;
}
