/** The usual length of a release race. It is extended until it has had enough close calls. */
export const shortRace = { rounds: 125, prolongations: 79 } as const;
