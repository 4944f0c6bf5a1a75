/** The saved data of `prepare` on each kind of server. */
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { mailer } from '../../helpers/app-harness.ts';
import { savedProject, slowStep } from '../../e2e/app/saved-project.ts';

const table = 'CREATE TABLE stock (n int, note text); INSERT INTO stock VALUES (7, NULL)';

function shop(system: string, type: string, ...steps: readonly unknown[]) {
  const spec = mailer('', {
    lock: { system },
    dependencies: { mail: { type: 'http' }, db: { type, optional: true } },
    prepare: [slowStep, { sql: { on: 'db', query: table } }, ...steps],
    prepareInputs: ['input.txt'],
    setup: [{ sql: { on: 'db', query: 'UPDATE stock SET n = n' } }],
  });
  return savedProject({ 'fencepost.app.yaml': stringify(spec), 'input.txt': '' });
}

it.each([
  ['redis', 'postgres'],
  ['redis', 'mysql'],
  ['etcd', 'postgres'],
  ['zookeeper', 'postgres'],
])('with %s and %s, the steps run once for two tests and their jobs', async (system, type) => {
  const { run, stepRuns } = shop(system, type);
  await run('fencepost test --lab --list');
  const { stdout, stderr } = await run(
    'fencepost test --lab --jobs 2 --max-pairs 0 --max-points 2',
  );
  expect(stdout, stderr).toContain('did not run');
  expect(stdout).not.toContain('setup step');
  expect(stepRuns()).toBe(1);
});

const redis = (command: string) => `redis-cli -u \${lock.url} ${command}`;

it.each([
  ['settings of mysql', 'redis', 'mysql', { sql: { on: 'db', query: 'SET GLOBAL sql_mode = ""' } }],
  [
    'MEMORY tables of mysql',
    'redis',
    'mysql',
    { sql: { on: 'db', query: 'CREATE TABLE hot (n int) ENGINE=MEMORY' } },
  ],
  ['settings of redis', 'redis', 'postgres', redis('CONFIG SET maxmemory 1gb')],
  ['expire within two days', 'redis', 'postgres', redis('SET session 1 EX 3600')],
  ['address of "mail"', 'redis', 'postgres', redis('SET hook ${mail.url}')],
  ['data of redis-cluster', 'redis-cluster', 'postgres', redis('-c SET a 1')],
  [
    'data of etcd',
    'etcd',
    'postgres',
    `curl -s http://\${lock.hosts}/v3/kv/put -d '{"key":"YQ=="}'`,
  ],
  [
    'data of zookeeper',
    'zookeeper',
    'postgres',
    `node -e "const c = require('node-zookeeper-client').createClient(process.env.LOCK_HOSTS); c.connect(); c.create('/a', () => c.close())"`,
  ],
])('nothing is saved because of: %s', async (reason, system, type, step) => {
  // The mailer speaks only to Redis. Elsewhere its test ends early, and the short report has no hints.
  const { stdout, stderr } = await shop(system, type, step).run(
    'fencepost test --lab --list --verbose',
  );
  expect(stdout.replaceAll(/\s+/g, ' '), stderr).toContain(reason);
});

it.each([
  ['sh fill.sh', ['fill.sh'], [1, 1]],
  ['eval "$(cat fill.*)"', undefined, [2, 3]],
])(
  'a detection with the setup %s leaves its data to tests if it finds the inputs',
  async (step, inputs, runs) => {
    const { run, stepRuns, file } = savedProject({
      // The program first seems to lock in Redis, which only the setup uses.
      'fill.sh': `${slowStep}; redis-cli -u "$REDIS_URL" SET ready 1`,
      'schema.sql': table,
      'job.cjs': `const db = new (require('pg').Client)(process.env.DATABASE_URL);
      db.connect().then(() => db.query('UPDATE stock SET n = n - 1')).then(() => db.end());`,
    });
    const detection = await run(
      `fencepost test init --detect --setup schema.sql --setup '${step}' -- node job.cjs`,
    );
    expect(detection.code, detection.stderr).toBe(0);
    expect(detection.stdout.includes('saved for the test')).toBe(inputs !== undefined);
    expect(file()).toMatchObject({ dependencies: { redis: { optional: true } } });
    expect((file() as { prepareInputs?: unknown }).prepareInputs).toEqual(inputs);
    const { code, stdout } = await run('fencepost test --lab --jobs 2 --out results');
    expect({ code, runs: stepRuns() }, stdout).toEqual({ code: 0, runs: runs[0] });
    await run('fencepost test --lab --jobs 2');
    expect(stepRuns()).toBe(runs[1]);
  },
);
