/** Application files for jobs that claim a row in one statement. */
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { asPrograms, type StatementScenario } from '../../programs/statements/as-program.ts';

const setup = `CREATE TABLE job (id int PRIMARY KEY, owner varchar(9), until timestamp NULL);
  CREATE TABLE payout (job int); INSERT INTO job VALUES (1, NULL, NULL)`;
const invariants = [
  { sql: { name: 'paid-once', query: 'SELECT 1 FROM payout HAVING count(*) > 1', rows: 0 } },
];

export function program(
  resource: StatementScenario['resource'],
  protocol = 'none',
  leaseTable?: object,
) {
  return (
    asPrograms({ name: 'claim', protocol, resource, invariants }, setup, { leaseTable })[0] ?? {}
  );
}

export const claim = (rowLock = '', set = '') => ({
  work: [
    `UPDATE job SET owner = \${worker}${set} WHERE id = (SELECT id FROM job WHERE owner IS NULL LIMIT 1 ${rowLock}) RETURNING id`,
    'INSERT INTO payout VALUES (${id})',
  ],
});
export const outcomesAtCommits = ({ trials }: AppReport) =>
  trials.filter(({ point, pair }) => point.isCommit && !pair).map(({ outcome }) => outcome);
