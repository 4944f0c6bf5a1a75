/** What a sample concludes from the lines of MONITOR. */
import { inspect } from 'node:util';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { bytesToText, parseText } from '../../../../../src/base/domain/text.ts';
import {
  demandScore,
  requestsOf,
  type SampledKeyState,
} from '../../../../../src/systems/redis/backend/requests/key-requests.ts';
import { parseMonitorLine } from '../../../../../src/systems/redis/backend/requests/monitor-line.ts';
import { RequestLog } from '../../../../../src/systems/redis/backend/requests/request-log.ts';

const startMs = 1_700_000_000_000;
const stepMs = 60;

/** A request is `SOURCE WORDS`. The sources `a` and `b` stay connected, and a number is a port that does not. */
function logOf(requests: string): RequestLog {
  const log = new RequestLog(0);
  for (const [at, request] of requests.split('; ').entries()) {
    const [source = '', ...words] = request.split(' ');
    const address = /^\d/.test(source) ? `host:${source}` : source;
    const seconds = ((startMs + at * stepMs) / 1000).toFixed(6);
    const line = parseMonitorLine(`${seconds} [0 ${address}] "${words.join('" "')}"`);
    if (line !== undefined) log.add(line);
  }
  log.finish();
  return log;
}

function clientsOf(requests: string, state: SampledKeyState = { kind: 'endless' }) {
  const log = logOf(requests);
  const connections = { names: log.clientNames, lasting: new Set(['a', 'b']) };
  const key = log.keys.get('k');
  const { clients = [], takers = [] } = key ? requestsOf(key, state, connections, 1000) : {};
  return [
    ...takers.map((address) => `${address} took`),
    ...clients.map(
      (one) => `${one.address} ${one.role} ${one.count}${one.resetsTtl ? ' TTL' : ''}`,
    ),
  ].join(', ');
}

const twice = (requests: string): string => `${requests}; ${requests}`;

test.each([
  [twice('a set k v NX PX 9000'), 'a attempts 2'],
  [twice('a EVAL x 2 j k; lua msetnx j v k v; lua getrange k 0 9'), 'a attempts 2'],
  [twice('a EXISTS other k'), 'a reads 2'],
  [twice('a EVALSHA x 1 k; lua exists k; lua hexists k f; lua pttl k'), 'a attempts 2'],
  [twice('a EVAL x 1 k; lua exists k; lua hgetall k'), 'a reads 2'],
  [twice('a EVAL x 1 k; lua exists k; a EVAL y 1 k; lua get k'), 'a attempts 2'],
  [twice('a EVAL x 1 k; lua zadd k 1 m; lua zrank k m; lua zrem k m'), 'a attempts 2'],
  [twice('b EVAL x 1 k; lua get k; lua pexpire k 9000; a SETNX k v'), 'b renews 2, a attempts 2'],
  [twice('a SETNX k v; a EXPIRE k 60'), 'a attempts 2 TTL'],
  ['1 SETNX k v; 2 SETNX k v; 3 SETNX k v', 'host attempts 3'],
  ['a SETNX k v; a SETNX k v; b DEL k; a SETNX k v', 'a took'],
  ['a SETNX k v', ''],
  ['a CLIENT SETNAME fencepost-7; a GET k; a GET k', ''],
])('%s: %s', (requests, clients) => {
  expect(clientsOf(requests)).toBe(clients);
});

test('the deadline of a key shows whether a single attempt has failed', () => {
  const expiring = (ttlMs: number) =>
    ({ kind: 'expiring', ttlMs, deadlineMs: startMs + ttlMs }) as const;
  expect(clientsOf('a SET k v NX EX 9', expiring(9000))).toBe('');
  expect(clientsOf('a SET k v NX EX 9', expiring(4000))).toBe('a attempts 1');
  expect(clientsOf(twice('a SET k v NX EX 9'), { kind: 'absent' })).toBe('');
});

test.each([
  [twice('a SET k v NX'), 'k', true],
  [twice('a HSETNX k f v'), 'k\nf', true],
  [twice(twice('a EXISTS k')), 'k', true],
  [twice(twice('a GET k')), 'k', false],
  [twice('a SET k 0 NX EX 60; a INCR k'), 'k', false],
  [twice(twice('a EXISTS session:7')), 'session:7', false],
  [twice(twice('a EVAL x 2 k jobs; lua hget k f; lua rpop jobs')), 'k', false],
])('after %s, %j is wanted: %s', (requests, id, isWanted) => {
  const { key = parseText(''), counts } = logOf(requests).keys.get(id) ?? {};
  expect(demandScore(key, [...(counts?.values() ?? [])]) > 0).toBe(isWanted);
});

test('no value, password or script is kept', () => {
  const log = logOf(
    'a AUTH hunter2; a SET k hunter2 NX; a HSET h f hunter2; a MSET k hunter2 h hunter2; a EVAL hunter2 0; lua setex s 9 hunter2',
  );
  expect([...log.keys.keys()]).toEqual(['k', 'h', 's']);
  expect(inspect(log, { depth: null })).not.toContain('hunter2');
});

test('a key of any bytes has the name under which it is listed', () => {
  const named = new Map(
    Object.entries({ 7: 'a', 8: 'b', 9: 't', 10: 'n', 13: 'r', 34: '"', 92: '\\' }),
  );
  const printed = (byte: number): string => {
    if (named.has(String(byte))) return `\\${named.get(String(byte))}`;
    const isPrintable = byte >= 32 && byte < 127;
    return isPrintable ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`;
  };
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 20 }), (key) => {
      const line = `1.0 [0 [::1]:5] "SET" "${[...key].map(printed).join('')}" "\\" \\"NX" "NX"`;
      expect(parseMonitorLine(line)?.commands).toMatchObject([
        { key: bytesToText(key), effect: 'create' },
      ]);
    }),
  );
});
