/** The schemas in schemas/output/ accept real output, and name every field that it has. */
import { readdirSync, readFileSync } from 'node:fs';
import { Ajv } from 'ajv';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Workspace } from '../compat/workspace.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';

type Json = Readonly<Record<string, unknown>>;

const redis = useLab({ system: 'redis' });
const workspace = new Workspace(['authored', 'generated', 'application']);
/** The documents that each command printed. */
const outputs = new Map<string, Json[]>();

async function collect(command: string, line = command): Promise<Json> {
  const { stdout, stderr } = await workspace.run(`${line} -o json`);
  if (stdout === '') throw new Error(`${line}: ${stderr}`);
  const document = JSON.parse(stdout) as Json;
  const [name = ''] = command.split(' ');
  outputs.set(name, [...(outputs.get(name) ?? []), document]);
  return document;
}

async function collectFromServer(): Promise<void> {
  const on = (command: string, args: string): Promise<Json> =>
    collect(command, `${command} ${args} --target ${redis.target}`);
  const waiter = '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51';
  await redisDo(redis, ['MSET', 'lock:a', '9f31c0aa55e2417d', 'lock:b', '9f31c0aa55e2417e']);
  await redisDo(redis, ['SET', 'redisson_lock_token:{counted}', '7']);
  await redisDo(redis, ['RPUSH', 'redisson_lock_queue:{fair}', waiter]);
  await redisDo(redis, ['ZADD', 'redisson_lock_timeout:{fair}', '1', waiter]);
  await workspace.run(`context add lab ${redis.target} --config lab.yaml`);
  const [lock, leftovers] = await Promise.all([
    on('show', 'lock:a'),
    on('clean', 'fair'),
    on('ls', 'lock:b --stuck --observe off'),
    on('ls', 'lock:b --save b.jsonl'),
    on('ls --diff', 'capture.jsonl'),
    on('ls --explain', '--no-color'),
    on('history', 'lock:a'),
    on('history', 'counted'),
    on('audit', '--check R02,R04,R10,R11,R17 --profile profile.yaml --waivers waivers.yaml'),
    collect('context test', 'context test --config lab.yaml'),
  ]);
  const watched = await workspace.run(`watch lock:* --for 1s -o jsonl --target ${redis.target}`);
  const lines = watched.stdout.trimEnd().split('\n');
  outputs.set(
    'watch',
    lines.map((line) => JSON.parse(line) as Json),
  );
  await on('release', 'lock:a --observe off');
  const execute = '--execute --verify 100ms --override owner-connection=stopped-it';
  await on('release', `lock:a --expect ${String(lock['expectGrant'])} --confirm lock:a ${execute}`);
  await collect('release', `release lock:a --target ${redis.target}`);
  await on('release --from', `b.jsonl --confirm 1 --override format-recognised=a-lock ${execute}`);
  await on('clean', `fair --expect ${String(leftovers['expect'])} --confirm fair --execute`);
}

async function collectFromFiles(): Promise<void> {
  for (const [command = '', args] of [
    ['ls', '--from capture.jsonl'],
    ['history', 'job --recording recording.jsonl'],
    ['history --events', 'history.jsonl rebuild'],
    ['log', '--audit-log release-log.jsonl'],
    ['log --verify', '--audit-log release-log.jsonl'],
    ['log --verify', '--audit-log history.jsonl'],
    ['test --dry-run', '--lab'],
    ['run --dry-run', 'handover.yaml --lab'],
    ['run --list', 'redis-py-paused-holder'],
    ['audit', '--list'],
    ['check', 'history.jsonl'],
    ['checklist', 'initial-checklist.yaml'],
    ['context ls', '--config contexts.yaml'],
    ['lab install', 'redis'],
  ])
    await collect(command, `${command} ${args ?? ''}`);
  await collect('run', 'report runs/built-in');
  await collect('test', 'report runs/violated');
  await collect('conventions');
  await collect('heal');
  outputs.get('lab')?.push({ ...(await workspace.labUp('redis')) });
  await collect('lab status');
}

beforeAll(() => Promise.all([collectFromServer(), collectFromFiles()]).then(() => undefined));
afterAll(() => workspace.close());

const folder = new URL('../../schemas/output/', import.meta.url);
const commands = readdirSync(folder).map((file) => file.replace('.schema.json', ''));

/** A published schema allows the fields of later versions. This one rejects a field that it does not name. */
function closedSchema(command: string): Json {
  const text = readFileSync(new URL(`${command}.schema.json`, folder), 'utf8');
  return JSON.parse(text, (_, value: Json | null) =>
    value?.['type'] === 'object' && 'properties' in value
      ? { additionalProperties: false, ...value }
      : value,
  ) as Json;
}

test.each(commands)('the output of %s matches its schema', (command) => {
  const validate = new Ajv({ strict: false }).compile(closedSchema(command));
  const documents = outputs.get(command) ?? [];
  expect(documents).not.toEqual([]);
  for (const document of documents) {
    expect(validate(document) || validate.errors, JSON.stringify(document)).toBe(true);
    expect(validate({ ...document, unnamed: true })).toBe(false);
  }
});

test('every command with JSON output has a schema', () => {
  const manual = readFileSync(new URL('../../dist/fencepost.1', import.meta.url), 'utf8');
  const withJson = manual
    .split(/^\.SH /m)
    .filter((section) => /output format.*"jsonl?"/.test(section.replaceAll('\\(dq', '"')))
    .map((section) => /^"FENCEPOST (\w+)/.exec(section)?.[1]?.toLowerCase());
  // `report` prints the document of `run` or `test`.
  expect([...commands, 'report'].sort()).toEqual([...new Set(withJson)].sort());
});
