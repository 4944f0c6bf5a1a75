/** Benchmarks the default test of two public shops, beside the shops without fencepost. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse, stringify } from 'yaml';
import type { AppReport } from '../../src/domain/run/app-report.ts';
import { listenOn } from '../../src/proxy/listen.ts';
import { openPostgresService } from '../../src/systems/sql/postgres/app/app-service.ts';
import { fromRoot } from './app-reuse.ts';
import { compare, median, type Bench, type BenchOptions, type Row, type Sample } from './bench.ts';
import { fencepost, measure } from './child.ts';
import { withLab } from './lab.ts';

interface Trigger {
  readonly http: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | object;
}

interface ShopFile {
  readonly app: {
    readonly command: readonly string[];
    readonly env: Readonly<Record<string, string>>;
    readonly trigger: Trigger;
    readonly b: { readonly trigger: Trigger };
  };
  readonly prepare: readonly { readonly command: string }[];
}

type Variables = Readonly<Record<string, string>>;

const serialRounds = 5;

async function freePort(): Promise<number> {
  const listener = await listenOn(createServer(), '127.0.0.1');
  await listener.close();
  return listener.endpoint.port;
}

function expand(text: string, variables: Variables): string {
  return text.replace(/\$\{([\w.]+)\}/g, (_, name: string) => variables[name] ?? '');
}

async function send({ http, headers, body }: Trigger, variables: Variables): Promise<void> {
  const response = await fetch(expand(http, variables), {
    method: 'POST',
    redirect: 'manual',
    headers: { 'content-type': 'application/json', ...headers },
    body: typeof body === 'string' ? body : JSON.stringify(body),
  });
  await response.arrayBuffer();
  if (response.status >= 400) throw new Error(`the shop answered ${response.status}`);
}

/** The shop on a database of its own. */
class Shop {
  readonly #folder: string;
  readonly #file: ShopFile;
  readonly #variables: Variables;
  readonly #env: NodeJS.ProcessEnv;

  constructor(folder: string, file: ShopFile, variables: Variables, env: Variables) {
    const own = Object.entries(file.app.env).map(
      ([name, text]) => [name, expand(text, variables)] as const,
    );
    [this.#folder, this.#file, this.#variables] = [folder, file, variables];
    this.#env = { ...process.env, ...env, ...Object.fromEntries(own) };
  }

  prepare(): void {
    for (const { command } of this.#file.prepare)
      execFileSync('sh', ['-c', command], { cwd: this.#folder, env: this.#env, stdio: 'ignore' });
  }

  /** Calls `work` once a new process has answered the first operation. */
  async withProcess<T>(work: () => Promise<T>): Promise<T> {
    const [program = '', ...args] = this.#file.app.command.map((word) =>
      expand(word, this.#variables),
    );
    const child = spawn(program, args, { cwd: this.#folder, env: this.#env, stdio: 'ignore' });
    const exited = once(child, 'exit');
    const isRefused = async (error: unknown): Promise<boolean> => {
      if (!(error instanceof TypeError) || child.exitCode !== null) throw error;
      return sleep(25, true);
    };
    try {
      while (await send(this.#file.app.trigger, this.#variables).then(() => false, isRefused));
      return await work();
    } finally {
      child.kill();
      await exited;
    }
  }

  async runBoth(): Promise<void> {
    const { trigger, b } = this.#file.app;
    for (const one of [trigger, b.trigger]) await send(one, this.#variables);
  }
}

interface Peers {
  readonly start: () => Promise<Sample>;
  readonly inTurn: () => Promise<Sample>;
}

/** @param env adds to that of the file */
function withPeers<T>(
  folder: string,
  file: ShopFile,
  env: Variables,
  work: (peers: Peers) => Promise<T>,
): Promise<T> {
  return withLab('postgres', async ({ target }) => {
    const { hostname, port, username, pathname } = new URL(target);
    const variables = {
      ...{ 'db.host': hostname, 'db.port': port, 'db.user': username },
      ...{ 'db.database': pathname.slice(1), port: String(await freePort()) },
    };
    const shop = new Shop(folder, file, variables, env);
    shop.prepare();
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
        return shop.withProcess(() => Promise.resolve((answeredMs = performance.now())));
      });
      return { ms: answeredMs - startedMs };
    };
    const inTurn = (): Promise<Sample> =>
      shop.withProcess(async () => {
        const timesMs: number[] = [];
        while (timesMs.length < serialRounds) timesMs.push(await timed(() => shop.runBoth()));
        return { ms: median(timesMs) };
      });
    return work({ start, inTurn }).finally(() => database.close());
  });
}

async function benchShop(
  name: string,
  fileName: string,
  options: BenchOptions,
  { install, shopEnv = {} }: { readonly install: readonly string[]; readonly shopEnv?: Variables },
): Promise<readonly Row[]> {
  const folder = fromRoot(`build/applications/${name}`);
  const [out, starts, counted] = [
    join(folder, 'runs'),
    join(folder, 'starts.log'),
    join(folder, 'counted.yaml'),
  ];
  cpSync(fromRoot(`test/public-software/${name}`), folder, { recursive: true });
  if (!existsSync(join(folder, 'installed')))
    execFileSync('sh', ['-c', [...install, 'touch installed'].join(' && ')], {
      cwd: folder,
      stdio: 'ignore',
    });
  const file = parse(readFileSync(join(folder, fileName), 'utf8')) as ShopFile;
  const command = ['sh', '-c', 'echo >> starts.log; exec "$@"', 'sh', ...file.app.command];
  writeFileSync(counted, stringify({ ...file, app: { ...file.app, command } }));
  const env = {
    PATH: [join(folder, 'venv/bin'), process.env['PATH']].join(delimiter),
    ...shopEnv,
  };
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
  return withPeers(folder, file, env, async ({ start, inTurn }) => {
    const whole = { name: 'test --lab', goal: { ratio: 50, peakMib: 300 }, measure: test };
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
  run: (options) =>
    benchShop('oscar', 'voucher.yaml', options, {
      install: ['python3 -m venv venv', 'venv/bin/pip install -r requirements.txt'],
    }),
};

export const appVendure: Bench = {
  name: 'vendure',
  about: 'the same for Vendure, without its session cache',
  run: (options) =>
    benchShop('vendure', 'coupon.yaml', options, {
      install: ['npm install --no-audit'],
      // Its session cache remembers the active order, so a process with it cannot be reused.
      shopEnv: { SESSION_CACHE: 'off', VENDURE_DISABLE_TELEMETRY: 'true' },
    }),
};
