/** The checklist of the demo. Its answers and waivers are examples, and each says so. */
import fs from 'node:fs';
import { join } from 'node:path';

const who = 'Example team';
const expires = new Date(Date.now() + 30 * 86_400_000).toISOString().slice(0, 10);
const answers = {
  scope: 'wallet/ID protects one row',
  writers: 'only this service writes a balance',
  waiting: 'retries end after 5 s',
  ttl: 'the work takes milliseconds',
  owner: 'the client compares its token',
  isolation: 'Redis holds only locks',
  failover: 'a failover may lose the lock',
  'fence-source': 'the token is a column of the wallet',
  idempotence: 'each credit has an ID',
  alternatives: 'the lock reduces conflicts',
  'fault-tests': 'these are the statements of the service',
};
/** A temporary Redis has no accounts, and its version is that of the distribution. */
const waivedChecks = ['R15', 'R16', 'R21', 'X03'];

export const initCommand = [
  `checklist init --service wallet --who '${who}' --expires ${expires}`,
  ...Object.entries(answers).map(([point, text]) => `--answer '${point}=Example: ${text}.'`),
].join(' ');

export function acceptRisks(folder) {
  const checklist = join(folder, 'fencepost.checklist.yaml');
  const text = fs.readFileSync(checklist, 'utf8');
  fs.writeFileSync(checklist, text.replaceAll('    answer:\n', '$&      acceptsRisks: true\n'));
  const waiver = { scope: '*', reason: 'Example: a temporary server.', owner: who, expires };
  const waivers = waivedChecks.map((id) => ({ id, ...waiver }));
  fs.writeFileSync(join(folder, 'fencepost.waivers.yaml'), JSON.stringify({ version: 1, waivers }));
}
