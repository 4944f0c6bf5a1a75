/** Benchmarks the default test of two public shops, beside the shops without fencepost. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import { openPostgresService } from '../../src/systems/sql/postgres/app/app-service.ts';
import { installApplication, type Installation } from '../programs/applications/catalog.ts';
import { PlainProcess, type PlainFile } from '../programs/applications/plain-process.ts';
import { compare, median, type Bench, type BenchOptions, type Row, type Sample } from './bench.ts';
import { fencepost, measure } from './child.ts';
import { withLab } from './lab.ts';

interface Trigger {
  readonly http: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | object;
}

interface ShopFile extends PlainFile {
  readonly app: Pick<PlainFile['app'], 'env'> & {
    readonly command: readonly string[];
    readonly trigger: Trigger;
    readonly b: { readonly trigger: Trigger };
  };
}

const serialRounds = 5;

async function send({ http, headers, body }: Trigger, shop: PlainProcess): Promise<void> {
  const response = await fetch(shop.expand(http), {
    method: 'POST',
    redirect: 'manual',
    headers: { 'content-type': 'application/json', ...headers },
    body: typeof body === 'string' ? body : JSON.stringify(body),
  });
  await response.arrayBuffer();
  if (response.status >= 400) throw new Error(`the shop answered ${response.status}`);
}

interface Peers {
  readonly start: () => Promise<Sample>;
  readonly inTurn: () => Promise<Sample>;
}

function withPeers<T>(
  installation: Installation,
  file: ShopFile,
  work: (peers: Peers) => Promise<T>,
): Promise<T> {
  return withLab('postgres', async ({ target }) => {
    const shop = await PlainProcess.of(installation, file, target);
    const first = (): Promise<void> => send(file.app.trigger, shop);
    const both = (): Promise<void> => first().then(() => send(file.app.b.trigger, shop));
    await shop.prepare();
    const database = await openPostgresService(target);
    const restore = await database.data?.snapshot();
    const timed = async (run: () => Promise<unknown>): Promise<number> => {
      if ((await restore?.()) !== true) throw new Error('cannot restore the database');
      const startedMs = performance.now();
      await run();
      return performance.now() - startedMs;
    };
    const start = async (): Promise<Sample> => {
      let answeredMs = 0;
      let startedMs = 0;
      await timed(() => {
        startedMs = performance.now();
        return shop.run(first, () => Promise.resolve((answeredMs = performance.now())));
      });
      return { ms: answeredMs - startedMs };
    };
    const inTurn = (): Promise<Sample> =>
      shop.run(first, async () => {
        const timesMs: number[] = [];
        while (timesMs.length < serialRounds) timesMs.push(await timed(both));
        return { ms: median(timesMs) };
      });
    return work({ start, inTurn }).finally(() => database.close());
  });
}

async function benchShop(
  name: string,
  fileName: string,
  options: BenchOptions,
): Promise<readonly Row[]> {
  const installation = await installApplication(name);
  const { folder, env } = installation;
  const [out, starts, counted] = [
    join(folder, 'runs'),
    join(folder, 'starts.log'),
    join(folder, 'counted.yaml'),
  ];
  const file = parse(readFileSync(join(folder, fileName), 'utf8')) as ShopFile;
  const command = ['sh', '-c', 'echo >> starts.log; exec "$@"', 'sh', ...file.app.command];
  writeFileSync(counted, JSON.stringify({ ...file, app: { ...file.app, command } }));
  const test = (build: BenchOptions['build'], ...args: string[]): Promise<Sample> => {
    writeFileSync(starts, '');
    return measure({ ...fencepost(build, ['test', counted, '--lab', '--out', out, ...args]), env });
  };
  const trials = (): AppReport['trials'] =>
    (JSON.parse(readFileSync(join(out, 'latest/run.json'), 'utf8')) as AppReport).trials;
  const trial = (): Promise<Sample> =>
    Promise.resolve({
      ms: median(trials().flatMap(({ variant, tookMs }) => (variant ? [] : tookMs))),
    });
  options.tell(`${name}: saving the data of prepare`);
  await test(options.build, '--list');
  return withPeers(installation, file, async ({ start, inTurn }) => {
    const whole = { name: 'test --lab', goal: { ratio: 70, peakMib: 300 }, measure: test };
    const rows = await compare(name, { name: 'one start', measure: start }, [whole], options);
    const counts = `${trials().length} trials, ${readFileSync(starts).length} starts`;
    const one = {
      name: 'median trial',
      goal: { ratio: 3 },
      measure: trial,
      ignoresBuild: true,
    } as const;
    return [
      ...rows.map((row) => ({ ...row, subject: `${row.subject} (${counts})` })),
      ...(await compare(name, { name: 'both in turn', measure: inTurn }, [one], options)),
    ];
  });
}

export const appOscar: Bench = {
  name: 'oscar',
  about:
    'the default test of two checkouts in django-oscar, beside one start (needs Python and PyPI)',
  run: (options) => benchShop('oscar', 'voucher.yaml', options),
};

export const appVendure: Bench = {
  name: 'vendure',
  about: 'the same for Vendure, without its session cache',
  run: (options) => benchShop('vendure', 'coupon.yaml', options),
};
