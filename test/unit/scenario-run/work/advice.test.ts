/** The advice for an old holder whose conditional write changed no row. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { chaosCatalog } from '../../../../src/scenario-run/commands/catalog.ts';
import { toScenario } from '../../../../src/scenario-run/commands/run/scenario-files.ts';
import { adviceFor } from '../../../../src/scenario-run/work/advice.ts';
import { compileWork } from '../../../../src/scenario-run/work/compile.ts';
import { workSystem } from '../../../../src/systems/sql/postgres/resource/work.ts';
import { useStatementFiles } from '../../../helpers/own-statements.ts';

const fileOf = useStatementFiles();
const statements = [
  'UPDATE job SET owner = ${worker} WHERE due < now()',
  'UPDATE job SET done = true WHERE owner = ${worker}',
  'INSERT INTO result VALUES (${worker})',
];

/** @param order such as `A1 B1:0`, where `:0` means that the statement changed no row */
async function adviceAfter(order: string) {
  const file = fileOf({ work: statements, noRow: 'continue' });
  const scenario = toScenario(await chaosCatalog(), readFileSync(file, 'utf8'), file);
  const work = compileWork(scenario.resource.work ?? expect.unreachable(), workSystem);
  const log = order.split(' ').map((step) => ({
    worker: step.charAt(0),
    statement: step.charAt(1),
    rowCount: step.endsWith(':0') ? 0 : 1,
    outcome: 'committed' as const,
    fence: null,
    text: statements[Number(step.charAt(1)) - 1] ?? '',
    result: '',
  }));
  return adviceFor(work, log, { crashed: undefined, overlapped: true, isTimed: true });
}

test('names the check whose result the old holder ignored', async () => {
  expect(await adviceAfter('A1 B1 B2 B3 A2:0 A3')).toMatch(/^Statement 2 .* statement 3\./);
});

test.each([
  ['no check refused the old holder', 'A1 B1 B2 B3 A2 A3'],
  ['the statement changed no row before the new holder ran it', 'A1 A2:0 B1 B2 B3 A3'],
])('asks for a token if %s', async (_, order) => {
  expect(await adviceAfter(order)).toContain('token with each claim');
});
