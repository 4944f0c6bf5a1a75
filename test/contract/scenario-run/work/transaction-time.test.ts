/** The clock of a PostgreSQL server that fencepost has not started under libfaketime. */
import { expect, it, onTestFinished } from 'vitest';
import { workSystem } from '../../../../src/systems/sql/postgres/resource/work.ts';
import { parseTestSpec, startTestLab } from '../../../helpers/lab.ts';

const hourMs = 3_600_000;
const clocks = ['now()', 'CURRENT_TIMESTAMP', 'statement_timestamp()', 'clock_timestamp()'];
const query = `SELECT ${clocks.map((clock) => `extract(epoch FROM ${clock})`).join(', ')}`;

it('keeps now() at the start of its transaction during a pause', async () => {
  const lab = await startTestLab(parseTestSpec('postgres', undefined, []));
  onTestFinished(() => lab.stop());
  const database = await workSystem.open(lab.target, 'temporary');
  onTestFinished(() => database.close());
  const session = await database.openSession();
  onTestFinished(() => session.close());
  const hoursAhead = async (hours: number) => {
    const { columns } = await session.run([query], hours * hourMs);
    const aheadMs = columns.map(([, { value }]) => Number(value) * 1000 - Date.now());
    return aheadMs.map((ms) => Math.abs(Math.round(ms / hourMs)));
  };

  await session.begin();
  expect(await hoursAhead(0)).toEqual([0, 0, 0, 0]);
  expect(await hoursAhead(1)).toEqual([0, 0, 1, 1]);
  await session.commit();
  expect(await hoursAhead(2)).toEqual([2, 2, 2, 2]);
  await session.begin();
  expect(await hoursAhead(3)).toEqual([3, 3, 3, 3]);
  expect(await hoursAhead(4)).toEqual([3, 3, 4, 4]);
  await session.rollback();
});
