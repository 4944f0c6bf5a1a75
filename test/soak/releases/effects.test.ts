/** The effects of a release on many more schemas, and on MySQL. */
import { describe } from 'vitest';
import { useDatabase } from '../../contract/systems/sql/database.ts';
import { testEffectsProperty } from '../../contract/systems/sql/effects-property.contract.ts';
import { testEffects } from '../../contract/systems/sql/effects.contract.ts';
import { useCondaForgeServer } from '../../helpers/conda-forge.ts';
import { isFullSoak } from '../size.ts';

const schemas = isFullSoak ? 400 : 80;

describe('PostgreSQL', () => {
  testEffectsProperty(useDatabase('postgres'), 'postgres', schemas);
});

describe('MariaDB', () => {
  testEffectsProperty(useDatabase('mysql'), 'mariadb', schemas);
});

describe('MySQL 8.4', () => {
  useCondaForgeServer('mysql', 'mysql-server=8.4.2', 'mysqld');
  const server = useDatabase('mysql');
  testEffectsProperty(server, 'mysql', schemas);
  testEffects(server);
});
