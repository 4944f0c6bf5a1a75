/** Silence is no evidence of a wait for a lock. */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { chaosCatalog } from '../../../../src/scenario-run/commands/catalog.ts';
import { toScenario } from '../../../../src/scenario-run/commands/run/scenario-files.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { compileWork } from '../../../../src/scenario-run/work/compile.ts';
import { Interleaver } from '../../../../src/scenario-run/work/interleaver.ts';
import { statementFailures } from '../../../../src/scenario-run/work/replayer.ts';
import { workSystem } from '../../../../src/systems/sql/mysql/resource/work.ts';
import { shopSetup, useStatementFiles } from '../../../helpers/own-statements.ts';
import { useLab } from '../../../helpers/servers.ts';

const lab = useLab({ system: 'mysql' });
const fileOf = useStatementFiles();
const holder = (worker: string) => ({ worker, owner: worker, attempt: 1, fence: '1' });

test('a wait that the account cannot see fails its statement, and names the privilege', async () => {
  const file = fileOf({ work: [['SELECT units FROM stock FOR UPDATE', 'SELECT 1']] });
  const { resource } = toScenario(await chaosCatalog(), readFileSync(file, 'utf8'), file);
  const work = compileWork(resource.work ?? expect.unreachable(), workSystem);
  const url = new URL(lab.target);
  const admin = await workSystem.open(url.href, 'user');
  onTestFinished(() => admin.close());
  await admin.execute(
    `${shopSetup} CREATE USER blind@localhost, blind;
    GRANT ALL ON ${url.pathname.slice(1)}.* TO blind@localhost, blind`,
    neverAborted(),
  );
  url.username = 'blind';
  const database = await workSystem.open(url.href, 'user');
  const interleaver = new Interleaver(work, database);
  onTestFinished(() => interleaver.close().then(() => database.close()));

  await interleaver.runTo(holder('A'), '1a');
  await interleaver.runTo(holder('B'), 'all');

  expect(statementFailures(interleaver.statements)).toEqual([
    expect.stringMatching(/^statement 1a of B failed: .*grant PROCESS/),
  ]);
});
