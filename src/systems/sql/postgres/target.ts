import { ignoredOptions } from '../../../domain/client-options.ts';
import type { UrlScheme } from '../../../domain/target.ts';
import { sqlScheme } from '../target.ts';

export const postgresScheme: UrlScheme = sqlScheme({
  kind: 'postgres',
  name: 'postgres',
  defaultPort: 5432,
  aliases: [
    'postgresql',
    'jdbc:postgresql',
    ...['psycopg', 'psycopg2', 'asyncpg', 'pg8000'].map((driver) => `postgresql+${driver}`),
  ],
  addressVariables: ['DATABASE_URL'],
  passwordVariable: 'PGPASSWORD',
  // Every schema is searched, so the client's default schema does not matter.
  clientOptions: [
    ignoredOptions(
      /schema$|encoding$|cache|^(?:searchpath|options|pgbouncer|connectionlimit|targetsessionattrs|targetservertype|channelbinding|preparethreshold|rewritebatchedinserts|stringtype|timezone)$/,
    ),
  ],
});
