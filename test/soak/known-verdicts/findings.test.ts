/** Verdicts that depend on reading all of a statement or of the data, and explanations that must fit their program. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { installApplication } from '../../programs/applications/catalog.ts';
import { expectExit, fixture } from '../../helpers/app-harness.ts';
import { fewTrials, isFullSoak } from '../size.ts';

let folder = '';
beforeAll(async () => {
  const installation = await installApplication('findings', fixture('findings'));
  folder = installation.folder;
  vi.stubEnv('PATH', installation.env.PATH);
}, 600_000);

const run = (exitCode: number, name: string, ...options: string[]) =>
  expectExit(exitCode, join(folder, `${name}.yaml`), ...options);
const marked = ({ findings }: AppReport) =>
  (findings[0]?.steps ?? []).flatMap(({ conflict, text }) => (conflict ? text : [])).join('\n');
const causes = ({ findings }: AppReport) => new Set(findings.map(({ cause }) => cause?.code));

it('does not pass a binary value that the work rewrites, and that has a time', async () => {
  const { problems } = await run(3, 'pickled-cart/faulty', ...fewTrials);
  expect(problems.map(({ code }) => code)).toEqual(['invariant-unchecked']);
  await run(0, 'pickled-cart/fill', ...fewTrials);
});

describe.each(isFullSoak ? [1, 2, 3] : [1])('verdict, round %i', () => {
  it.each([
    ['materialized-view/faulty', 'same-as-serial'],
    ['mysql-join-value/plain', 'same-as-serial'],
    ['pg-lock-table/operations', 'no-deadlock'],
    ['cache-delete-first/edited-faulty', 'same-as-serial'],
  ])('%s violates %s', async (name, invariant) => {
    const { findings } = await run(1, name, '--fail-fast');
    expect(findings.map((one) => one.invariant)).toContain(invariant);
  });

  it.each(['materialized-view/fixed', 'cache-delete-first/edited-locked'])(
    '%s passes',
    async (name) => {
      expect((await run(0, name, ...fewTrials)).findings).toEqual([]);
    },
  );
});

describe('report', () => {
  it('lists a query of the column "share" as a read', async () => {
    const { planned } = await run(0, 'share-column/app', '--list');
    const { point } = planned.find((one) => one.point.request.includes('"share"')) ?? {};
    expect(point?.writes).toBe(false);
  });

  it('finds the lost update of MySQL, and names the server in every format', async () => {
    const {
      servers = [],
      stdout,
      out,
    } = await run(1, 'mariadb-snapshot-isolation/app', '--fail-fast');
    const text = servers
      .map(({ product, version, name }) => `${product} ${version} (${name})`)
      .join();
    expect(text).toMatch(/^(?:MariaDB|MySQL) \d+\.\d+\.\d+ \(db\)$/);
    const files = ['report.html', 'junit.xml'].map((name) =>
      readFileSync(join(out, 'latest', name), 'utf8'),
    );
    for (const output of [stdout, ...files]) expect(output).toContain(text);
  });

  it('says that a pass under the snapshot isolation of MariaDB does not apply to MySQL', async ({
    onTestFinished,
  }) => {
    const chosen = process.env.FENCEPOST_LAB_MYSQL;
    onTestFinished(() => void vi.stubEnv('FENCEPOST_LAB_MYSQL', chosen));
    vi.stubEnv('FENCEPOST_LAB_MYSQL', undefined);
    const { gapTexts } = await run(0, 'mariadb-snapshot-isolation/as-on-mariadb-11.8');
    expect(gapTexts.join()).toContain('innodb_snapshot_isolation is on');
  });

  it('lists the data that it does not compare', async () => {
    const { gapTexts } = await run(0, 'large-object/app', ...fewTrials);
    expect(gapTexts).toContain('Not compared in "db": large objects, the sequence ticket.');
  });
});

describe('explanation', () => {
  it('advises no SQL for a Redis key', async () => {
    const { stdout, findings } = await run(
      1,
      'idempotency-setex/faulty',
      '--only',
      'overlap:redis:dd1c43',
    );
    expect(findings[0]?.fix).toContain('SET with NX');
    expect(stdout).not.toMatch(/WHERE|FOR UPDATE/);
  });

  it('advises no constraint for an upsert', async () => {
    const { findings } = await run(1, 'rate-limit/faulty', '--only', 'overlap:db:b2601c');
    expect(findings).toMatchObject([{ anomaly: { code: 'lost-update', form: 'upsert' } }]);
    expect(findings[0]?.fix).not.toContain('constraint');
  });

  it('takes a queue for no cache, and marks the check', async () => {
    const report = await run(1, 'dataset-lookup/faulty', '--only', 'overlap:db:04d3b9');
    expect(report.findings).toMatchObject([{ anomaly: { code: 'check-then-act' } }]);
    expect(marked(report)).toContain('SELECT datasets');
  });

  it('counts each request once', async () => {
    const { findings } = await run(
      1,
      'build-tracker/faulty',
      '--fault',
      'pause',
      '--max-pairs',
      '0',
    );
    const counted = findings.flatMap(({ values = [] }) => values.filter(({ counts }) => counts));
    expect(counted).toMatchObject([{ table: 'POST /containers', serial: '1', concurrent: '2' }]);
  });

  it.each([
    ['faulty', true],
    ['fixed', false],
  ])('plan-lease/%s continues after a refused renewal: %s', async (form, continues) => {
    const report = await run(1, `plan-lease/${form}`, '--fault', 'pause', '--max-pairs', '0');
    expect(causes(report).has('ignored-failed-renewal')).toBe(continues);
    expect(report.problems).toEqual([]);
  });

  it('offers "ignore" and "after" if only a cache entry is missing', async () => {
    const report = await run(
      1,
      'cache-delete-first/locked',
      '--only',
      'overlap:redis:2bc0e1.2@post-services/get-services',
    );
    expect(causes(report)).toEqual(new Set(['missing-cache-entry']));
    expect(report.stdout).toContain('ignore: ["service-*"]');
    expect(report.stdout).toContain('after: [GET /services/1]');
    expect(report.stdout).not.toContain('Lost update');
  });

  it('marks the first stale count, and not the sum that follows from it', async () => {
    const report = await run(1, 'sum-of-sums/app', '--fail-fast');
    expect(marked(report)).toMatch(/FROM post[^]*UPDATE topic/);
    expect(marked(report)).not.toContain('forum');
  });

  it('still names a stale entry', async () => {
    const { findings } = await run(
      1,
      'cache-delete-first/faulty',
      '--only',
      'overlap:redis:9e788c@get-services/post-services',
    );
    expect(findings.map(({ anomaly }) => anomaly?.code)).toContain('stale-cache');
  });
});
