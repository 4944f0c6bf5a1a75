/** Runs `run core` on a case of statements and on a program that sends them, and returns both tables. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { parse, stringify } from 'yaml';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import type { RunReport } from '../../../src/chaos/model/run-report.ts';
import {
  countedTest,
  invariantResults,
  marks,
  type InvariantResult,
} from '../../../src/chaos/result/invariant-results.ts';
import { coreResults } from '../../../src/scenario-run/reports/core.ts';
import { startFencepost } from '../../helpers/fencepost.ts';
import { asPrograms, type ApplicationFile, type StatementScenario } from './as-program.ts';

/** The result of each invariant under each fault, such as `{ 'holds pause': 'violated' }`. */
type Table = Readonly<Record<string, string>>;

/** `pause` is quicker: the program gets one lock server, and only that column is compared. */
export type Situations = 'all' | 'pause';

export interface Comparison {
  readonly ofStatements: Table;
  readonly ofProgram: Table;
  /** It has the files and the runs. It is removed if the tables are equal. */
  readonly folder: string;
}

const source = fileURLToPath(new URL('.', import.meta.url));

const core = ['run', 'core'];

const running = { name: 'id', owner: 'owner', held: 'state' };
const task = { table: 'task', values: { held: 'running', free: 'ready' } };
const expiringTask = { ...task, columns: { ...running, expiry: 'until' } };

/** By setup file. A program without a lock service must say where it keeps its lease, which statements need not. */
const leaseTables: Readonly<Record<string, object>> = {
  'task.sql': expiringTask,
  'task-two.sql': expiringTask,
  'task-function.sql': expiringTask,
  'stamp.sql': { ...task, columns: { ...running, acquired: 'started' }, lease: '3s' },
};

/**
 * The cases that no program under `run core` can express, by the beginning of their files' names.
 * - `clock-literal`: its times are literals from a log, so the lease of a program would have ended before it began
 * - `agent-clock`: it has its own steps, which move the clock of B, so it has no situations
 * - `reaper`: its violation needs a third worker, and a trial has two instances
 */
const inexpressible = /^queues\/(?:clock-literal|agent-clock|reaper)-/;

/** The files of all other cases, relative to this folder. */
export function statementCases(): readonly string[] {
  return ['', 'queues/'].flatMap((folder) =>
    readFileSync(join(source, folder, 'expected.tsv'), 'utf8')
      .trim()
      .split('\n')
      .slice(1)
      .map((row) => folder + (row.split('\t')[0] ?? ''))
      .filter((name) => !inexpressible.test(name)),
  );
}

async function run(
  command: readonly string[],
  file: string,
  out: string,
  ...args: string[]
): Promise<unknown> {
  const options = ['--lab', '--output', 'json', '--out', out, ...args];
  const { code, stdout, stderr } = await startFencepost([...command, file, ...options]).ended;
  if (code !== 0 && code !== 1 && code !== 3) throw new Error(`${file}: exit ${code}\n${stderr}`);
  return JSON.parse(stdout);
}

/** Of several results for one cell, it has the worst. */
function tableOf(
  results: readonly InvariantResult[],
  { invariants }: StatementScenario,
  situations: Situations,
): Table {
  const faults = situations === 'all' ? ['pause', 'lose-replica', 'lose-primary'] : ['pause'];
  const cells = invariants.flatMap(({ sql: { name } }) =>
    faults.map((fault) => {
      const own = results.filter((one) => one.invariant === name && one.fault === fault);
      const mark = marks.find((one) => own.some(({ result }) => result === one)) ?? 'not-tested';
      const isPartial = mark === 'held' && own.some((one) => one.isPartial);
      return [`${name} ${fault}`, isPartial ? 'held so far' : mark] as const;
    }),
  );
  return Object.fromEntries(cells);
}

async function runPrograms(
  programs: readonly ApplicationFile[],
  folder: string,
  ...args: string[]
): Promise<readonly InvariantResult[]> {
  const results: InvariantResult[] = [];
  for (const [at, program] of programs.entries()) {
    const file = join(folder, `program-${at}.yaml`);
    writeFileSync(file, stringify(program));
    // `run core` refuses a program without a lock. With no lease to lose, a pause is an overlap.
    const hasLock = program.lock !== undefined;
    const command = hasLock ? core : ['test', '--fault', 'overlap'];
    const report = (await run(command, file, join(folder, `program-${at}`), ...args)) as AppReport;
    const own = invariantResults([countedTest(report)]);
    results.push(
      ...own.flatMap((one) =>
        hasLock ? one : one.fault === 'overlap' ? { ...one, fault: 'pause' } : [],
      ),
    );
  }
  return results;
}

export async function compareWithProgram(
  name: string,
  situations: Situations,
): Promise<Comparison> {
  const file = join(source, name);
  const scenario = parse(readFileSync(file, 'utf8')) as StatementScenario & {
    readonly resource: { readonly setup: string };
  };
  const { setup } = scenario.resource;
  const [migration = ''] = readFileSync(join(dirname(file), setup), 'utf8').split('-- +goose Down');
  const hasClaim = (JSON.stringify(scenario.resource.work) + migration).includes('now()');
  const programs = asPrograms(scenario, migration, {
    leaseTable: hasClaim ? leaseTables[setup] : undefined,
    lockServers: situations === 'all' ? 3 : 1,
  });
  const folder = mkdtempSync(join(tmpdir(), `fencepost-${scenario.name}-`));
  const hasOneCell = situations === 'pause' && scenario.invariants.length === 1;
  const [report, results] = await Promise.all([
    run(core, file, join(folder, 'statements')),
    runPrograms(programs, folder, ...(hasOneCell ? ['--fail-fast'] : [])),
  ]);
  const ofStatements = tableOf(
    coreResults(report as RunReport)[0]?.results ?? [],
    scenario,
    situations,
  );
  const ofProgram = tableOf(results, scenario, situations);
  if (isDeepStrictEqual(ofStatements, ofProgram)) rmSync(folder, { recursive: true });
  return { ofStatements, ofProgram, folder };
}
