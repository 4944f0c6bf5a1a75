import { ignoredOptions } from '../../../base/domain/client-options.ts';
import { searchPathOption } from '../../../base/domain/postgres-location.ts';
import type { UrlScheme } from '../../../base/domain/target.ts';
import { databaseTraits, renamedOption, sqlScheme } from '../target.ts';

export const postgresScheme: UrlScheme = sqlScheme({
  kind: 'postgres',
  name: 'postgres',
  defaultPort: 5432,
  inPrograms: {
    ...databaseTraits,
    lockRank: 6,
    drivers: /postgres|psycopg|asyncpg|psql|pgx|["']pg["']/i,
    dialect:
      /^-- PostgreSQL database dump|\bFROM stdin;|\b(?:timestamptz|jsonb|bigserial|plpgsql)\b/im,
    customaryVariables: ['PGHOST', 'PGPORT', 'PGUSER', 'PGDATABASE', 'PGSSLMODE'],
    readsPortVariable: true,
    acceptsAnyPassword: true,
  },
  aliases: [
    'postgresql',
    'jdbc:postgresql',
    ...['psycopg', 'psycopg2', 'asyncpg', 'pg8000'].map((driver) => `postgresql+${driver}`),
  ],
  addressVariables: ['DATABASE_URL'],
  passwordVariable: 'PGPASSWORD',
  clientOptions: [
    // Locks are searched in every schema. These say where the steps and the program of a test write.
    renamedOption(/^schema$/, 'schema'),
    renamedOption(searchPathOption, 'search_path'),
    renamedOption(/^options$/, 'options'),
    ignoredOptions(
      /encoding$|cache|^(?:pgbouncer|connectionlimit|targetsessionattrs|targetservertype|channelbinding|preparethreshold|rewritebatchedinserts|stringtype|timezone)$/,
    ),
  ],
});
