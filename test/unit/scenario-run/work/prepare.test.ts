/** How often the preparation runs the order in which two workers take turns. */
import { readFileSync } from 'node:fs';
import pLimit from 'p-limit';
import { expect, test } from 'vitest';
import { chaosCatalog } from '../../../../src/scenario-run/commands/catalog.ts';
import { toScenario } from '../../../../src/scenario-run/commands/run/scenario-files.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { compileWork } from '../../../../src/scenario-run/work/compile.ts';
import { prepareWork } from '../../../../src/scenario-run/work/prepare.ts';
import type { WorkDatabase, WorkSession } from '../../../../src/chaos/services/work-database.ts';
import { workSystem } from '../../../../src/systems/sql/postgres/resource/work.ts';
import { useStatementFiles } from '../../../helpers/own-statements.ts';

const fileOf = useStatementFiles();
const done = (): Promise<undefined> => Promise.resolve(undefined);

/** @param orders receives the statements after each `setup`, with their values */
function recordingDatabase(orders: string[][]): WorkDatabase {
  const session: WorkSession = {
    id: 1,
    begin: done,
    run(parts) {
      const texts = parts.map((part) => (typeof part === 'string' ? part : String(part.value)));
      orders.at(-1)?.push(texts.join(''));
      return Promise.resolve({ rowCount: 1, columns: [], rows: [] });
    },
    commit: done,
    rollback: done,
    hadAdvisoryLock: () => Promise.resolve(false),
    close: done,
  };
  return {
    url: () => '',
    describeLocation: () => Promise.resolve(''),
    readContents: () => Promise.resolve([]),
    withoutOwnTables: (_scripts, runScripts) => runScripts(),
    execute() {
      orders.push([]);
      return done();
    },
    query: () => Promise.resolve([]),
    isWaiting: () => Promise.resolve(false),
    locksTable: () => Promise.resolve(false),
    findFixedClock: done,
    setTime: () => undefined,
    snapshot: done,
    erase: done,
    openSession: () => Promise.resolve(session),
    rejectionOf: () => undefined,
    close: done,
  };
}

test.each([
  { name: 'once', plays: 1 },
  { name: 'again to check an invariant without `when` after each step', hasWhen: false, plays: 2 },
  { name: 'again at another start time if the work has a date', note: '2030-01-01', plays: 2 },
  { name: "again after a second setup of the user's database", temporary: false, plays: 2 },
])('the serial order runs $name', async ({ plays, ...variant }) => {
  const { hasWhen = true, note = 'paid', temporary = true } = variant;
  const when = hasWhen ? ['after'] : undefined;
  const insert = (worker: string): string => `INSERT INTO note VALUES (${worker}, '${note}')`;
  const file = fileOf({
    work: [insert('${worker}')],
    invariants: [{ sql: { name: 'empty', query: 'SELECT 1 WHERE false', rows: 0, when } }],
    // Orders with a pause, or with a removed guard, would send the same statements.
    noRow: 'continue',
    maxPause: '0s',
  });
  const scenario = toScenario(await chaosCatalog(), readFileSync(file, 'utf8'), file);
  const work = compileWork(scenario.resource.work ?? expect.unreachable(), workSystem);
  const orders: string[][] = [];
  await prepareWork(
    scenario,
    { work, database: recordingDatabase(orders), url: 'postgres://db.invalid/', temporary },
    { signal: neverAborted(), inTurn: pLimit(1) },
  );
  const serial = [insert('A'), insert('B')].join();
  expect(orders.filter((statements) => statements.join() === serial)).toHaveLength(plays);
});
