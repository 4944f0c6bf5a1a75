/** Starts the resource process and reads its ledger over a direct connection. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { builtModule } from '../../base/platform/built-module.ts';
import { InternalError, TargetError, UsageError } from '../../base/domain/errors.ts';
import { LineSplitter } from '../../base/domain/line-splitter.ts';
import { redactUrl } from '../../base/domain/redact.ts';
import { stringToText } from '../../base/domain/text.ts';
import { ResourceClient } from '../../chaos/services/resource/resource-client.ts';
import {
  ledgerPage,
  resourceActions,
  rowsReply,
  serverSettings,
  type LedgerRow,
  type ResourceOptions,
  type ResourceServer,
  type ResourceRequest,
  type ResourceSettings,
} from '../../chaos/services/resource/resource.ts';

const serverMain = fileURLToPath(builtModule('main/entry/resource-main.js'));

const startTimeoutMs = 10_000;
const requestTimeoutMs = 10_000;
const stopTimeoutMs = 5000;

/**
 * Starts the resource; resolves when it serves.
 * @throws {TargetError} `resource-unreachable` when its database cannot be opened
 */
export async function startResourceServer(options: ResourceOptions): Promise<ResourceServer> {
  // A separate process group avoids Ctrl-C and can be killed without affecting the run.
  const child = spawn(process.execPath, [serverMain], { stdio: 'pipe', detached: true });
  const exited = new Promise((resolve) => child.once('exit', resolve));
  const { pid } = child;
  if (pid === undefined) throw new InternalError('the resource did not start', { code: 'no-pid' });
  await options.onSpawn?.(pid);
  const settings: ResourceSettings = {
    accept: options.accept,
    url: options.url ?? null,
    file: join(options.folder, `resource-${options.run}.db`),
    run: options.run,
    stockApart: options.stockApart === true,
  };
  child.stdin.on('error', () => undefined);
  child.stdin.write(`${JSON.stringify(serverSettings.parse(settings))}\n`);
  const port = await portOf(child, options.url);
  const endpoint = { host: '127.0.0.1', port };
  const client = new ResourceClient(endpoint, requestTimeoutMs);
  return {
    endpoint,
    pid,
    ledger: async () => {
      const rows = await readLedger(client, false);
      return settings.stockApart ? [...rows, ...(await readLedger(client, true))] : rows;
    },
    query: (sql) => readRows(client, { kind: 'query', requestId: nextId(), sql }),
    async stop() {
      client.close();
      child.stdin.end();
      const timer = setTimeout(() => child.kill('SIGKILL'), stopTimeoutMs);
      await exited;
      clearTimeout(timer);
    },
  };
}

const portLine = z.object({ port: z.int().positive() });

function portOf(child: ChildProcessWithoutNullStreams, url: string | undefined): Promise<number> {
  return new Promise((resolve, reject) => {
    let words = '';
    const fail = (what: string): void => {
      child.kill('SIGKILL');
      const where = url === undefined ? 'the embedded database' : redactUrl(url);
      const message = `the scenario's test resource, which stores its data in ${where}, ${what}: ${stringToText(words.trim())}`;
      reject(
        new TargetError(message, {
          code: 'resource-unreachable',
          hint: 'if you use --resource, check its URL and that the database is running; then repeat the run',
          definite: true,
        }),
      );
    };
    const timer = setTimeout(() => {
      fail(`was not ready within ${startTimeoutMs} ms`);
    }, startTimeoutMs);
    const lines = new LineSplitter();
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      words = (words + chunk).slice(-2000);
    });
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      for (const line of lines.push(chunk)) {
        clearTimeout(timer);
        resolve(portLine.parse(JSON.parse(line)).port);
      }
    });
    child.once('close', () => {
      clearTimeout(timer);
      fail('ended');
    });
  });
}

type TextRow = Readonly<Record<string, string | null>>;

let requests = 0;
function nextId(): string {
  requests += 1;
  return `run/${requests}`;
}

async function readRows(
  client: ResourceClient,
  request: ResourceRequest,
): Promise<readonly TextRow[]> {
  const answer = await client.call(request, rowsReply);
  if (answer.outcome !== 'ok') {
    throw new TargetError(
      `the test resource that the lock protects did not answer: ${answer.detail ?? answer.code}`,
      {
        code: 'resource-unreachable',
        hint: 'if you use --resource, check that its database is running; then repeat the run',
        definite: true,
      },
    );
  }
  if ('rows' in answer.reply) return answer.reply.rows;
  throw new UsageError(`the database refused the query: ${stringToText(answer.reply.error)}`, {
    code: 'bad-query',
    hint: 'write the query as one SELECT without side effects',
  });
}

async function readLedger(client: ResourceClient, ofStock: boolean): Promise<readonly LedgerRow[]> {
  const all: LedgerRow[] = [];
  for (;;) {
    const after = String(all.at(-1)?.seq ?? 0n);
    const page = await readRows(client, {
      kind: 'ledger',
      requestId: nextId(),
      after,
      ofStock,
    });
    all.push(...page.map((row) => ledgerRow.parse(row)));
    if (page.length < ledgerPage) return all;
  }
}

const number = z.string().regex(/^\d+$/);
const flag = z.enum(['0', '1']).transform((value) => value === '1');

const ledgerRow = z
  .object({
    seq: number,
    request_id: z.string(),
    action: z.enum(resourceActions),
    subject: z.string(),
    operation_id: z.string(),
    worker: z.string(),
    attempt: number,
    owner: z.string(),
    fence: number.nullable(),
    accepted: flag,
    replayed: flag,
    code: z.string(),
    at_ns: number,
  })
  .transform((row): LedgerRow => ({
    seq: BigInt(row.seq),
    requestId: row.request_id,
    action: row.action,
    subject: row.subject,
    operationId: row.operation_id,
    worker: row.worker,
    attempt: Number(row.attempt),
    owner: row.owner,
    fence: row.fence === null ? undefined : BigInt(row.fence),
    accepted: row.accepted,
    replayed: row.replayed,
    code: row.code,
    atNs: BigInt(row.at_ns),
  }));
