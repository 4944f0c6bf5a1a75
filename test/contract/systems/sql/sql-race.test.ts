import { describe } from 'vitest';
import { shortRace } from '../../on-call/release/race-rounds.ts';
import { describeReleaseRace } from '../../on-call/release/race.contract.ts';
import { sqlSystems, useDatabase } from './database.ts';
import { rowArena } from './subject.ts';

describe.each(sqlSystems)('%s', (system) => {
  const database = useDatabase(system);
  describeReleaseRace(`a row in ${system}`, () => rowArena(database), shortRace);
});
