/** Programs that use less common parts of a protocol. */
import { execFile } from 'node:child_process';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import { openProxy } from '../../../src/systems/sql/postgres/app/proxy.ts';
import { pythonWith } from '../../contract/locks/real-clients/python.ts';
import { proxyTo } from '../../contract/chaos/proxy/fake-valve.ts';
import { expectExit, fixture } from '../../helpers/app-harness.ts';
import { useLab } from '../../helpers/servers.ts';

const python = () => pythonWith({ module: 'psycopg', debian: 'python3-psycopg', pypi: 'psycopg' });
const pauseOnly = ['--fault', 'pause', '--max-pairs', '1'];

it('finds a duplicate behind an absolute redirect, under a lock taken with SET NX GET', async () => {
  const server = await listenOnLoopback(
    createServer(({ url, socket }, response) => {
      const location = `http://127.0.0.1:${socket.localPort ?? 0}/v2/charges`;
      if (url === '/charges') response.writeHead(307, { location });
      response.end();
    }),
  );
  onTestFinished(() => server.close());
  const spec = {
    version: 1,
    name: 'charge',
    app: {
      command: [process.execPath, fixture('nx-get-charge.js')],
      env: { LOCK_URL: '${lock.url}', API_URL: '${api.url}' },
    },
    lock: { system: 'redis' },
    dependencies: { api: { type: 'http', url: `http://127.0.0.1:${server.endpoint.port}` } },
    invariants: [{ 'at-most-once': { name: 'one-charge', on: 'api', request: 'POST /charges' } }],
  };
  const { trials } = await expectExit(1, spec, '--allow-writes', 'api', ...pauseOnly);
  expect(trials.find(({ point }) => point.request === 'POST /v2/charges')).toMatchObject({
    outcome: 'violated',
  });
});

it("follows a lease that is taken in psycopg's pipeline mode", async () => {
  const schema = `CREATE TABLE lease (name text PRIMARY KEY, owner text, until timestamptz);
    INSERT INTO lease VALUES ('job'); CREATE TABLE invoice (n int)`;
  const spec = {
    version: 1,
    name: 'pipeline',
    app: { command: [python(), fixture('pg-pipeline.py')], env: { DB: '${lock.url}' } },
    lock: {
      system: 'postgres',
      convention: { table: 'lease', columns: { name: 'name', owner: 'owner', expiry: 'until' } },
    },
    setup: [{ sql: { on: 'lock', query: schema } }],
    invariants: [
      { sql: { name: 'billed-once', on: 'lock', query: 'SELECT count(*) FROM invoice', value: 1 } },
    ],
  };
  const { trials } = await expectExit(1, spec, ...pauseOnly);
  expect(trials.find(({ point }) => point.request.startsWith('INSERT'))).toMatchObject({
    outcome: 'violated',
  });
});

describe('psycopg', () => {
  const lab = useLab({ system: 'postgres' });

  it.each(['INSERT', 'COMMIT'])(
    'repeats a pipeline after an injected error in %s',
    async (text) => {
      const { valve, url } = await proxyTo(lab.target, openProxy);
      valve.failNext(text);
      const { stdout } = await promisify(execFile)(python(), [fixture('pg-retry.py'), url]);
      expect(stdout).toBe('40001\n[(2,)]\n');
    },
  );
});
