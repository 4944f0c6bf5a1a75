/** The number of rounds in each release race. */

/** In `npm test` and `npm run test:full`. A race is extended until it has had enough close calls. */
export const shortRace = { rounds: 250, prolongations: 39 } as const;

/** In `npm run soak`, for each convention on each topology. */
export const soakRace = 10_000;
