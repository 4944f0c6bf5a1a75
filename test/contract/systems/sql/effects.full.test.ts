import { describe } from 'vitest';
import { sqlSystems, useDatabase } from './database.ts';
import { testEffectsProperty } from './effects-property.contract.ts';
import { testEffects } from './effects.contract.ts';

describe.each(sqlSystems)('%s', (system) => {
  const server = useDatabase(system);
  testEffectsProperty(server, system === 'mysql' ? 'mariadb' : system, 40);
  testEffects(server);
});
