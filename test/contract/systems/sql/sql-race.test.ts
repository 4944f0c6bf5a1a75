import { describe } from 'vitest';
import { shortRace } from '../../inspect/release/race-rounds.ts';
import { describeReleaseRace } from '../../inspect/release/race.contract.ts';
import { sqlSystems, useDatabase } from './database.ts';
import { rowArena } from './subject.ts';

describe.each(sqlSystems)('%s', (system) => {
  const database = useDatabase(system);
  describeReleaseRace(`a row in ${system}`, () => rowArena(database), shortRace);
});
