/** Scenario files with the user's own statements. The SQL is valid on PostgreSQL and MySQL. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll } from 'vitest';
import { stringify } from 'yaml';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import { fencepost } from './fencepost.ts';

export type Work = readonly (string | readonly string[])[];

export const shopSetup = `DROP TABLE IF EXISTS wallet, credit, orders, stock;
CREATE TABLE wallet (id int PRIMARY KEY, balance int CHECK (balance >= 0), fence bigint);
CREATE TABLE credit (worker varchar(9), amount int);
CREATE TABLE orders (id int PRIMARY KEY, closed int);
CREATE TABLE stock (id int PRIMARY KEY, units int);
INSERT INTO wallet VALUES (1, 0, 0);
INSERT INTO orders VALUES (1, 0);
INSERT INTO stock VALUES (1, 0);
`;

export const noRows = (name: string, query: string): object => ({ sql: { name, query, rows: 0 } });
export const balanceMatches = noRows(
  'balance',
  'SELECT 1 FROM wallet WHERE balance <> (SELECT coalesce(sum(amount), 0) FROM credit)',
);
const stockMatches = noRows(
  'stock',
  'SELECT closed, units FROM orders, stock WHERE closed <> units',
);

const read = 'SELECT balance FROM wallet WHERE id = 1';
const write = 'UPDATE wallet SET balance = ${balance} + 10';
const credit = 'INSERT INTO credit VALUES (${worker}, 10)';

export const works = {
  noToken: [read, [write, credit]],
  tokenAtWrite: [read, [`${write}, fence = \${fence} WHERE fence <= \${fence}`, credit]],
  oneTransaction: [[read, write, credit]],
  rowLock: [[`${read} FOR UPDATE`, write, credit]],
  serializable: [['SET TRANSACTION ISOLATION LEVEL SERIALIZABLE', read, write, credit]],
  twoTransactions: [
    'UPDATE orders SET closed = 1 WHERE closed = 0',
    'UPDATE stock SET units = units + 1',
  ],
} as const;

export const conditional = {
  work: ['UPDATE stock SET units = units + 1 WHERE units < 1'],
  invariants: [noRows('stock', 'SELECT units FROM stock WHERE units > 1')],
};

export function tokenAtRead(database: string, comparison = '<='): Work {
  const claim = `UPDATE wallet SET fence = \${fence} WHERE fence ${comparison} \${fence}`;
  const first = database === 'postgres' ? `${claim} RETURNING balance` : [claim, read];
  return [first, [`${write} WHERE fence = \${fence}`, credit]];
}

/** Other keys go to the top level of the file. */
export interface StatementFile extends Readonly<Record<string, unknown>> {
  readonly work: Work | Readonly<Record<string, Work>>;
  readonly noRow?: string;
  readonly retry?: number;
  readonly maxPause?: string;
  readonly database?: string;
  readonly setup?: string;
}

/** Returns a function that writes a scenario into a new folder. */
export function useStatementFiles(): (keys: StatementFile) => string {
  const root = mkdtempSync(join(tmpdir(), 'fencepost-statements-'));
  afterAll(() => {
    rmSync(root, { recursive: true });
  });
  return ({ work, noRow, retry, maxPause, database = 'postgres', setup = shopSetup, ...keys }) => {
    const folder = mkdtempSync(join(root, 'shop-'));
    const scenario = {
      version: 1,
      name: 'shop',
      resource: { kind: 'sql', database, setup: 'setup.sql', work, noRow, retry, maxPause },
      invariants: [balanceMatches, stockMatches],
      protocol: 'fenced',
      lock: { name: 'wallet/1', lease: '2s' },
      ...keys,
    };
    writeFileSync(join(folder, 'setup.sql'), setup);
    writeFileSync(join(folder, 'shop.yaml'), stringify(scenario, { lineWidth: 0 }));
    return join(folder, 'shop.yaml');
  };
}

/** Saves the run beside the file, in `runs`. */
export async function runStatements(file: string, ...args: readonly string[]): Promise<RunReport> {
  const folder = dirname(file);
  const { stdout, stderr } = await fencepost(
    ['run', file, '--lab', '--out', join(folder, 'runs'), '-o', 'json', ...args],
    { XDG_STATE_HOME: join(folder, 'state') },
  );
  if (!stdout.includes('"cells"')) throw new Error(stdout + stderr);
  return JSON.parse(stdout) as RunReport;
}

/** The scripts that did not pass. Any that is not a plain violation comes with its problems. */
export function notPassed({ cells }: RunReport): readonly string[] {
  return cells
    .filter(({ outcome }) => outcome !== 'passed')
    .map(({ scenario, column, outcome, problems }) =>
      outcome === 'failed'
        ? scenario.replace('shop.', '')
        : `${scenario} on ${column} ${outcome}: ${problems.join('; ')}`,
    );
}
