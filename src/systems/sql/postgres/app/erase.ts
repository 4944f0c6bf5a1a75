/** Returns a temporary PostgreSQL server to its initial state. */
import type { UseDatabase } from './databases.ts';

const dropSchemas = `DO $$ DECLARE name text; BEGIN
  FOR name IN SELECT nspname FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$)' LOOP
    EXECUTE format('DROP SCHEMA %I CASCADE', name);
  END LOOP;
  CREATE SCHEMA public;
END $$`;

export async function erasePostgres(use: UseDatabase): Promise<void> {
  await use(undefined, (client) => client.query(dropSchemas));
}
