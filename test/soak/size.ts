/** With SOAK_FULL=1, the soak also runs the further seeds, rounds and rows that repeat the same code. */
export const isFullSoak = process.env.SOAK_FULL === '1';
