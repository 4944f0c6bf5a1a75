/** A password-protected PostgreSQL lab, and queries against it. */
import pg from 'pg';
import { parseTestSpec, startTestLab } from './lab.ts';

interface Postgres {
  /** Includes the password, which contains every character that a URL must escape. */
  readonly url: string;
  readonly password: string;
  stop(): Promise<void>;
}

export async function startPostgres(): Promise<Postgres> {
  const password = 'p/w?#@%:1';
  const lab = await startTestLab(parseTestSpec('postgres', undefined, [`password=${password}`]));
  const url = lab.target.replace('@', `:${encodeURIComponent(password)}@`);
  return { url, password, stop: () => lab.stop() };
}

/** Runs a statement on a new connection and returns the first column. */
export async function rowsOf(url: string, sql: string): Promise<readonly unknown[]> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  try {
    const { rows } = await client.query<unknown[]>({ text: sql, rowMode: 'array' });
    return rows.map(([first]) => first);
  } finally {
    await client.end();
  }
}
