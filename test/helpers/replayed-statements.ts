/** Replays the orders of a statement file in this process, on the database that `run --lab` would start. */
import { readFileSync } from 'node:fs';
import pLimit from 'p-limit';
import { afterAll, beforeAll, expect } from 'vitest';
import { chaosCatalog } from '../../src/scenario-run/commands/catalog.ts';
import { toScenario } from '../../src/scenario-run/commands/run/scenario-files.ts';
import type { HolderRelation } from '../../src/chaos/model/sql-work.ts';
import { neverAborted } from '../../src/base/domain/waiting.ts';
import type { Lab } from '../../src/chaos/lab/lab.ts';
import { compileWork } from '../../src/scenario-run/work/compile.ts';
import { startDatabase, withServerClock } from '../../src/scenario-run/work/lab-database.ts';
import { growingTokens } from '../../src/scenario-run/work/orders.ts';
import { prepareWork, type PreparedWork } from '../../src/scenario-run/work/prepare.ts';
import { shortestPauseMs } from '../../src/scenario-run/work/takeover-time.ts';
import { ordersOf } from '../../src/scenario-run/work/third-holder.ts';
import type { WorkDatabase } from '../../src/chaos/services/work-database.ts';
import { labRecipe } from '../../src/systems/registry.ts';
import { workSystem as mysql } from '../../src/systems/sql/mysql/resource/work.ts';
import { workSystem as postgres } from '../../src/systems/sql/postgres/resource/work.ts';
import { useStatementFiles, type StatementFile } from './own-statements.ts';

const signal = neverAborted();

export function usePreparedWork(kind: string): (keys: StatementFile) => Promise<PreparedWork> {
  const system = kind === 'mysql' ? mysql : postgres;
  const fileOf = useStatementFiles();
  let lab: Lab;
  let database: WorkDatabase;
  beforeAll(async () => {
    const { env, platform } = process;
    lab = await startDatabase(await labRecipe(kind), system, {
      env,
      platform,
      report: () => undefined,
    });
    database = await withServerClock(
      await system.open(lab.target, 'temporary'),
      system,
      lab,
      expect.unreachable,
    );
  });
  afterAll(async () => {
    await database.close();
    await lab.stop();
  });
  return async (keys) => {
    const file = fileOf(keys);
    const scenario = toScenario(await chaosCatalog(), readFileSync(file, 'utf8'), file);
    const work = compileWork(scenario.resource.work ?? expect.unreachable(), system);
    return prepareWork(
      scenario,
      { work, database, url: lab.target, temporary: true },
      { signal, inTurn: pLimit(1) },
    );
  };
}

/** @returns undefined if every order passes */
export function firstViolation(prepared: PreparedWork, relation: HolderRelation = 'overlap') {
  return prepared.replayer.series(signal, async (play) => {
    for (const order of ordersOf(prepared, growingTokens, relation)) {
      const { violated, doubt, taken } = await play(order);
      if (doubt !== undefined) throw new Error(doubt);
      if (violated.length > 0)
        return { taken, pauseMs: await shortestPauseMs(order, prepared.time, play) };
    }
    return undefined;
  });
}
