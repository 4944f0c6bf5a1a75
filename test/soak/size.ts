/** With SOAK_FULL=1, the soak also runs the further seeds, rounds and rows that repeat the same code. */
export const isFullSoak = process.env.SOAK_FULL === '1';

/** For a correct program whose mechanism another case runs whole. With SOAK_FULL=1, it gets every ordering too. */
export const fewTrials = isFullSoak ? [] : ['--max-points', '2', '--max-pairs', '1'];

/** The same, under only the faults that convict its faulty twin. With SOAK_FULL=1, it gets the default faults. */
export function fewTrialsOf(faults: string): string[] {
  return isFullSoak ? [] : ['--fault', faults, ...fewTrials];
}

/** Every point, with few pairs. */
export const fewPairs = isFullSoak ? [] : ['--max-pairs', '2'];

/** Every `step`th of these rows, or all with SOAK_FULL=1. Suites with different values of `first` share the rows. */
export function sampleOf<Row>(rows: readonly Row[], step: number, first = 0): Row[] {
  return rows.filter((_, at) => isFullSoak || at % step === first % step);
}

/** The cells of a table, if the run had these limits. */
export function cellsWith(limits: readonly string[], cells: readonly string[]): string[] {
  return cells.map((cell) => (cell === 'held' && limits.length > 0 ? 'held so far' : cell));
}
