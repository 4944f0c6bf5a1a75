/** Real job libraries that have no convention, and the schemas of real applications that have no lock. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { applications, installApplication } from '../../programs/applications/catalog.ts';
import { PlainProcess, type PlainFile } from '../../programs/applications/plain-process.ts';
import { withLab } from '../../bench/lab.ts';
import {
  operatorEnv,
  runLine,
  suggestedIn,
} from '../../contract/on-call/release/suggested-commands.ts';
import { useClients } from '../../contract/locks/real-clients/client-program.ts';
import { operatorOf } from '../../contract/systems/sql/command-line.ts';
import { connect } from '../../contract/systems/sql/database.ts';
import { pathOf } from '../../programs/public-software/packages.ts';
import { pypi } from '../../programs/public-software/sql-libraries.ts';
import { sampleOf } from '../size.ts';

const start = useClients();
const timeout = 900_000;

test.for([
  { worker: 'arq', packages: ['arq 0.28.0'], name: 'arq:in-progress:export-17' },
  {
    worker: 'pgqueuer',
    packages: ['pgqueuer 1.6.0', 'asyncpg 0.32.0'],
    name: 'pgqueuer:1',
    age: "UPDATE pgqueuer SET heartbeat = heartbeat - interval '20 min', updated = updated - interval '20 min'",
  },
  {
    worker: 'background_tasks',
    packages: ['django 5.2', 'django-background-tasks 1.2.8', 'psycopg2-binary 2.9.13'],
    name: 'background_task:1',
    age: "UPDATE background_task SET locked_at = locked_at - interval '20 min'",
  },
])('the job of a killed $worker worker resumes', { timeout }, ({ worker, packages, name, age }) =>
  withLab(age === undefined ? 'redis' : 'postgres', async ({ target }) => {
    const operator = operatorOf(target);
    const installed = await pypi(
      pathOf('job-tables', `${worker}_worker.py`),
      ...packages,
    )(operator.folder);
    const [file = '', ...args] = installed.command;
    const startWorker = (role: string) =>
      start({ file, args: [...args, target, role], env: installed.env as Record<string, string> });
    const first = startWorker('first');
    await first.says('holds');
    const healthy = await operator.ls('--stuck');
    expect([...healthy.locks, ...(healthy.summary.claims?.possible ?? [])]).toEqual([]);
    expect(JSON.parse((await operator.run('show', name, '-o', 'json')).stdout)).toMatchObject({
      liveness: { verdict: expect.stringMatching(/alive|undecided/) as string },
    });

    process.kill(first.pid, 'SIGKILL');
    if (age !== undefined) {
      const session = await connect(target);
      await session.query(age).finally(session.close);
    }
    const next = startWorker('next');
    await next.says('asks');
    const { locks, summary } = await operator.ls();
    expect([
      ...locks.map((lock) => lock.name),
      ...(summary.claims?.possible ?? []).flatMap(({ names }) => names),
    ]).toEqual([name]);
    const env = { ...operatorEnv(target), CONFIRMATION: name, ANSWER: 'y' };
    const [command = ''] = suggestedIn((await runLine(`fencepost show ${name}`, env)).output);
    expect(next.said()).not.toContain('holds');
    const { code, output } = await runLine(command, env, '--execute');
    expect(code, output).toBe(0);
    await next.says('holds');
  }),
);

const withoutLocks = applications.filter(({ name }) =>
  ['oscar', 'trac', 'ihatemoney'].includes(name),
);

test.for(sampleOf(withoutLocks, 2))(
  'the database of $name has no lock and no claim',
  { timeout },
  async ({ name, file, database }) => {
    const installation = await installApplication(name);
    const plain = parse(readFileSync(join(installation.folder, file), 'utf8'), {
      schema: 'failsafe',
    }) as PlainFile;
    await withLab(database === 'PostgreSQL' ? 'postgres' : 'mysql', async ({ target }) => {
      await (await PlainProcess.of(installation, plain, target)).prepare();
      expect(await operatorOf(target).ls()).toMatchObject({
        locks: [],
        summary: { claims: { possible: [], recent: [], skipped: [] } },
      });
    });
  },
);
