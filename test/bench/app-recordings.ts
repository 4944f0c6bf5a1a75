/** Benchmarks the way from a browser recording to a finding, with the applications' default caches and timers. */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { parse } from 'yaml';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import { installApplication, type Installation } from '../programs/applications/catalog.ts';
import { recordEdits } from '../programs/applications/directus-edits.ts';
import { PlainProcess, type PlainFile } from '../programs/applications/plain-process.ts';
import { compare, type Bench, type Build, type Sample } from './bench.ts';
import { fencepost, measure } from './child.ts';
import { withLab } from './lab.ts';

interface HarEntry {
  readonly request: { method: string; url: string; postData?: { text: string } };
  readonly response: { status: number };
}

/** The `directus` command would check for updates. */
const directus = ['node', 'node_modules/@directus/api/dist/cli/run.js'];

async function replay(harPath: string): Promise<void> {
  const { log } = JSON.parse(readFileSync(harPath, 'utf8')) as { log: { entries: HarEntry[] } };
  const headers = { 'content-type': 'application/json', cookie: '' };
  for (const {
    request,
    response: { status },
  } of log.entries) {
    if (status < 200 || status >= 400 || !request.url.startsWith('http://127.0.0.1:')) continue;
    const response = await fetch(request.url, {
      method: request.method,
      headers,
      body: request.postData?.text ?? null,
    });
    await response.arrayBuffer();
    headers.cookie = response.headers.getSetCookie()[0]?.split(';')[0] ?? headers.cookie;
    if (!response.ok) throw new Error(`${request.url} got ${response.status}`);
  }
}

/** Leaves `.env.example`, `seed.sql` and `edits.har` in the folder. @returns the peer */
async function recordDirectus(
  installation: Installation,
  databaseUrl: string,
  redisUrl: string,
): Promise<() => Promise<Sample>> {
  const cwd = installation.folder;
  const settings = `${readFileSync(join(cwd, 'settings.env'), 'utf8')}PORT=\${port}
COMPLIANCE_URL=http://127.0.0.1:\${port}
DB_CONNECTION_STRING=${databaseUrl}
REDIS=${redisUrl}
`;
  const file = {
    app: { command: [...directus, 'start'], env: parseEnv(settings) as Record<string, string> },
    prepare: [{ command: [...directus, 'bootstrap'] }],
  };
  const plain = await PlainProcess.of(installation, file, databaseUrl);
  const ping = (): Promise<unknown> => fetch(`${plain.url}/server/ping`);
  writeFileSync(join(cwd, '.env.example'), plain.expand(settings));
  await plain.prepare();
  await plain.run(ping, () => {
    execFileSync('sh', ['-e', 'seed.sh', plain.url], { cwd });
    execFileSync('pg_dump', ['-O', '-f', 'seed.sql', databaseUrl], { cwd });
    return recordEdits(plain.url, join(cwd, 'edits.har'));
  });
  return () => {
    const startedMs = performance.now();
    return plain.run(ping, async () => {
      await replay(join(cwd, 'edits.har'));
      return { ms: performance.now() - startedMs };
    });
  };
}

/** @throws {Error} no finding of the test names the table */
async function findRace(
  { folder: cwd, env }: Installation,
  build: Build,
  table: string,
  args: readonly string[],
): Promise<Sample> {
  const sample = await measure({
    ...fencepost(build, ['test', '--lab', ...args]),
    cwd,
    env,
    exitCode: 1,
  });
  const { findings } = JSON.parse(
    readFileSync(join(cwd, 'fencepost-runs/latest/run.json'), 'utf8'),
  ) as AppReport;
  if (!JSON.stringify(findings).includes(table))
    throw new Error(`the test missed the race in ${table}`);
  return sample;
}

export const appDirectus: Bench = {
  name: 'directus',
  about: 'from init --detect to the singleton bug of Directus, beside one start and one replay',
  async run(options) {
    const installation = await installApplication('directus');
    const { folder: cwd, env } = installation;
    const detectAndTest = async (build: Build): Promise<Sample> => {
      rmSync(join(cwd, 'fencepost.app.yaml'), { force: true });
      const args = [
        'test',
        'init',
        '--detect',
        '--setup',
        'seed.sql',
        '--har',
        'edits.har',
        '--',
        ...directus,
        'start',
      ];
      const detection = await measure({ ...fencepost(build, args), cwd, env });
      const test = await findRace(installation, build, 'row in homepage', ['--fail-fast']);
      return {
        ms: detection.ms + test.ms,
        peakMib: Math.max(detection.peakMib ?? 0, test.peakMib ?? 0),
      };
    };
    return withLab('postgres', (database) =>
      withLab('redis', async (redis) => {
        const peer = {
          name: 'start and replay',
          measure: await recordDirectus(installation, database.target, redis.target),
        };
        return compare(
          'directus',
          peer,
          [
            {
              name: 'detect, test --fail-fast',
              goal: { ratio: 10, peakMib: 300 },
              measure: detectAndTest,
            },
          ],
          options,
        );
      }),
    );
  },
};

export const appWagtail: Bench = {
  name: 'wagtail',
  about: 'the complete test of one operation of Wagtail, and how often it starts the service',
  async run(options) {
    const installation = await installApplication('wagtail');
    const { folder: cwd, env } = installation;
    const file = parse(readFileSync(join(cwd, 'add-page.yaml'), 'utf8')) as PlainFile;
    const command = ['sh', '-c', 'echo >> starts.log; exec "$@"', 'sh', file.app.command].flat();
    writeFileSync(
      join(cwd, 'counted.yaml'),
      JSON.stringify({ ...file, app: { ...file.app, command } }),
    );
    const list = (build: Build): Promise<Sample> =>
      measure({ ...fencepost(build, ['test', 'counted.yaml', '--lab', '--list']), cwd, env });
    const test = (build: Build): Promise<Sample> => {
      writeFileSync(join(cwd, 'starts.log'), '');
      return findRace(installation, build, 'wagtailcore_page', ['counted.yaml']);
    };
    options.tell('wagtail: saving the data of prepare');
    await list(options.build);
    const rows = await compare(
      'wagtail',
      { name: 'test --list', measure: list },
      [{ name: 'test --lab', goal: { peakMib: 300 }, measure: test }],
      options,
    );
    const starts = readFileSync(join(cwd, 'starts.log')).length;
    return rows.map((row) => ({ ...row, subject: `${row.subject} (${starts} starts, goal 8)` }));
  },
};
