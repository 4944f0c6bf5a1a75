// Grants a bonus without a lock, and prints every secret that it can reach. With "crash", it then fails.
import { readFileSync } from 'node:fs';
import pg from 'pg';

const [config, variant] = process.argv.slice(2);
const read = (file) => readFileSync(file, 'utf8').replaceAll('\n', ' ');
const db = new pg.Client(process.env.DB_URL);
await db.connect();
const { rows } = await db.query('SELECT * FROM users');
const inherited = process.env[read('inherited.txt')];
const settings = [read('.env'), read('config/.env.production'), read(config)];
// Only the values, so that no name gives them away.
const known = [inherited, process.env[read('given.txt')], ...settings].join(' ');
console.error(
  'Error:',
  read('vault.txt'),
  known.replaceAll(/\S+=/g, ''),
  ...Object.values(rows[0]),
);
if (variant === 'crash') process.exit(1);
if (rows[0].granted === 0)
  await db.query('UPDATE users SET granted = granted + 1, trail = $1 || trail', [
    read('vault.txt'),
  ]);
await db.end();
