import { describe } from 'vitest';
import { soakRace } from '../../contract/inspect/release/race-rounds.ts';
import { describeReleaseRace } from '../../contract/inspect/release/race.contract.ts';
import { sqlSystems, useDatabase } from '../../contract/systems/sql/database.ts';
import { rowArena } from '../../contract/systems/sql/subject.ts';

describe.each(sqlSystems)('%s', (system) => {
  const database = useDatabase(system);
  describeReleaseRace(`a row in ${system}`, () => rowArena(database), soakRace);
});
