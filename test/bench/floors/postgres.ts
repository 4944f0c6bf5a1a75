/** Reads every row of the ShedLock table with one statement, and prints the names. */
import pg from 'pg';

const client = new pg.Client(process.argv[2]);
await client.connect();
const { rows } = await client.query<{ name: string }>('SELECT * FROM shedlock');
process.stdout.write(rows.map(({ name }) => `${name}\n`).join(''));
await client.end();
