/**
 * The table of JSON fields has exactly the fields of real output. A field that this output lacks
 * must be in the declaration that produces it, and marked as optional.
 */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Workspace } from '../compat/workspace.ts';
import { declarationOf, fieldsOf } from '../helpers/declarations.ts';
import { codesIn, rowsOf } from '../helpers/documents.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';

type Json = Readonly<Record<string, unknown>>;

const redis = useLab({ system: 'redis' });
const workspace = new Workspace(['authored', 'generated', 'application']);
/** The documents that each command of the table printed. */
const outputs = new Map<string, Json[]>();

async function collect(command: string, line = command): Promise<Json> {
  const { stdout, stderr } = await workspace.run(`${line} -o json`);
  if (stdout === '') throw new Error(`${line}: ${stderr}`);
  const document = JSON.parse(stdout) as Json;
  outputs.set(command, [...(outputs.get(command) ?? []), document]);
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
  const execute = '--execute --verify 100ms --override owner-connection=stopped-it';
  await on('release', `lock:a --expect ${String(lock['expectGrant'])} --confirm lock:a ${execute}`);
  await collect('release GONE', `release lock:a --target ${redis.target}`);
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
  outputs.set('lab up', [{ ...(await workspace.labUp('redis')) }]);
  await collect('lab status');
}

beforeAll(() => Promise.all([collectFromServer(), collectFromFiles()]).then(() => undefined));
afterAll(() => workspace.close());

const fields = (...names: readonly string[]): readonly string[] =>
  names.flatMap((name) => fieldsOf(declarationOf(name)));
const except = (all: readonly string[], ...omitted: readonly string[]): readonly string[] =>
  all.filter((name) => !omitted.includes(name));

const lockFields = (): readonly string[] => fieldsOf(declarationOf('lockJson', 'on-call/reports/'));

/** The declared fields of the objects that have optional ones. */
const declared: Readonly<Record<string, () => readonly string[]>> = {
  'ls .locks[]': () => lockFields(),
  'ls .summary': () => fields('summaryJson'),
  'ls .summary.claims': () => fields('ClaimSearch'),
  'release .preview.row': () => fields('RowPreview'),
  'show .': () => [...lockFields(), ...fields('detailJson')],
  'history .records[]': () => fields('fenceRecordJson', 'joinedGrantJson'),
  'release .': () =>
    fieldsOf(declarationOf('planJson', 'release/output.ts')).concat(
      fieldsOf(declarationOf('showOutcome', 'release/outcome.ts')),
    ),
  'release GONE .': () => fields('tellChange'),
  'release .guards[]': () => fields('Guard'),
  'release --wait-expiry .': () =>
    fieldsOf(declarationOf('wait', 'release/run.ts')).concat(fields('WaitedExpiry')),
  'release --undo .': () => fields('undoJson').concat('outcome', 'result', 'log'),
  'release --from .': () => fields('bulkJson'),
  'release --from .locks[]': () => fields('BulkRow'),
  'test .': () => fields('AppReport', 'Sharded', 'TestGaps'),
  'test .trials[]': () => fields('TrialReport', 'TrialSpec'),
  'test .findings[]': () =>
    ['Finding', 'Violation']
      .flatMap((name) => fieldsOf(declarationOf(name, 'chaos/model/')))
      .concat('operations', 'heldMs', 'actualFault'),
  'run .': () => fields('RunReport', 'Sharded'),
  'run .cells[]': () => fields('CellReport'),
  'run .cells[].main': () => fields('ExecutionReport'),
  'run --dry-run .': () => fields('RunPlan').concat('serverCommands', 'compose'),
  'check .histories[]': () => fields('JudgedHistory'),
  'check .histories[].results[]': () => fields('JudgedResult', 'CheckResult'),
  'checklist .': () => fields('ChecklistReport'),
  'heal .': () => ['clusters'],
  'heal .runs[]': () => fields('HealResult').concat('forgotten'),
  'audit .checks[]': () => except(fields('AuditResult', 'Judgement'), 'judgement'),
};

/** The objects at a path such as `.cells[].main`. */
function objectsAt(documents: readonly Json[], path: string): readonly Json[] {
  let objects = documents;
  for (const key of path.match(/\w+/g) ?? [])
    objects = objects.flatMap((object) => (object[key] ?? []) as Json[]);
  return objects;
}

const table = rowsOf('docs/reference/command-line.md', 'JSON output').map(
  ([command, path, list = '']) => ({
    command: codesIn(command).join(),
    path: codesIn(path).join(),
    list,
  }),
);

test.each(table)('$command $path', ({ command, path, list }) => {
  const objects = objectsAt(outputs.get(command) ?? [], path);
  const actual = new Set([
    ...objects.flatMap(Object.keys),
    ...(declared[`${command} ${path}`]?.() ?? []),
  ]);
  const documented = [...(path === '.' ? ['schemaVersion'] : []), ...codesIn(list)];
  expect(documented.sort()).toEqual([...actual].sort());
  const required = codesIn(list.replace(/`\w+`\?/g, ''));
  expect(required.filter((name) => objects.some((object) => !(name in object)))).toEqual([]);
});

test('every command with JSON output is in the table', () => {
  const manual = readFileSync(new URL('../../dist/fencepost.1', import.meta.url), 'utf8');
  const withJson = manual
    .split(/^\.SH /m)
    .filter((section) => /output format.*"json"/.test(section.replaceAll('\\(dq', '"')))
    .map((section) => /^"FENCEPOST (.*)"/.exec(section)?.[1]?.toLowerCase());
  const documented = new Set(table.map(({ command }) => command.replace(/ (?:--|GONE).*/, '')));
  expect([...documented, 'report'].sort()).toEqual(withJson.sort());
});
