/** The replayed orders must agree with brute force, and with one real fault for every order. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import type { RunReport } from '../../../src/chaos/model/run-report.ts';
import { noRows, runStatements, useStatementFiles } from '../../helpers/own-statements.ts';
import { useLab } from '../../helpers/servers.ts';
import {
  naiveOrders,
  openEnumerator,
  smallProgram,
  smallSetup,
} from '../../programs/statements/naive-enumerator.ts';
import { isFullSoak } from '../size.ts';

const postgres = useLab({ system: 'postgres' });
const fileOf = useStatementFiles();
const faults = ['pause', 'crash'] as const;
const tinyPrograms = 20;
const programOf = (seed: number) => smallProgram(seed, seed <= tinyPrograms);
const seedsFrom = (first: number) => Array.from({ length: 20 }, (_, at) => first + at);

/** The files of one folder share their database. */
function runAll(files: readonly { seed: number; name: string }[], ...args: string[]) {
  const folder = join(dirname(fileOf({ work: [], setup: smallSetup })), 'programs');
  mkdirSync(folder);
  for (const { seed, ...keys } of files) {
    const { work, invariant } = programOf(seed);
    const file = {
      version: 1,
      protocol: 'fenced',
      lock: { name: 'account', lease: '1500ms' },
      resource: { kind: 'sql', setup: '../setup.sql', noRow: 'continue', work },
      invariants: [noRows('holds', invariant)],
      ...keys,
    };
    writeFileSync(join(folder, `${keys.name}.yaml`), stringify(file));
  }
  return runStatements(folder, ...args);
}

const cellOf = ({ cells }: RunReport, name: string) =>
  cells.find(({ scenario }) => scenario === name);

test.each(Array.from({ length: isFullSoak ? 10 : 1 }, (_, at) => 20 * at + 1))(
  'twenty programs from seed %i have the verdicts of the naive enumerator',
  async (first) => {
    const report = await runAll(
      seedsFrom(first).map((seed) => ({ seed, name: `p${seed}`, faults })),
    );
    const enumerator = await openEnumerator(postgres.target);
    const outcomes = new Set<string>();
    for (const seed of seedsFrom(first)) {
      const { work, invariant } = programOf(seed);
      for (const fault of faults) {
        const outcome = (await enumerator.violates(work, invariant, fault)) ? 'failed' : 'passed';
        const cell = cellOf(report, `p${seed}.${fault}`);
        expect
          .soft(cell?.outcome, JSON.stringify([seed, fault, work, cell?.problems]))
          .toBe(outcome);
        outcomes.add(outcome);
      }
    }
    await enumerator.close();
    expect(outcomes.size).toBe(2);
  },
);

/** The fault comes before the first turn of B. */
function stepsOf(order: string, fault: string) {
  const stops = [
    ['1a', '1b', 1],
    ['1a', '1b', 1],
  ];
  const turns = Array.from(order, (turn) => ({
    [turn === '0' ? 'A' : 'B']: { work: stops[Number(turn)]?.shift() },
  }));
  return [
    { A: 'acquire' },
    ...turns.slice(0, order.indexOf('1')),
    { [fault]: 'A' },
    { wait: { lock: 'absent', within: '3x lease' } },
    { B: { do: 'acquire', wait: '2x lease' } },
    ...(fault === 'pause' ? [{ resume: 'A' }] : []),
    ...turns.slice(order.indexOf('1')),
  ];
}

test.each(isFullSoak ? seedsFrom(1) : [1])(
  'program %i has the same verdict with a real fault for each order',
  async (seed) => {
    const written = faults.flatMap((fault) =>
      naiveOrders(programOf(seed).work, fault).map((order) => ({
        seed,
        name: `${fault}-${order}`,
        steps: stepsOf(order, fault),
      })),
    );
    const generated = { seed, name: 'replayed', faults };
    const report = await runAll([generated, ...written], '--no-controls');
    for (const fault of faults) {
      const real = report.cells.filter(({ scenario }) => scenario.startsWith(fault));
      const countOf = (verdict: string) =>
        real.filter(({ main }) => main?.invariants[0]?.verdict === verdict).length;
      // The replay also has a pause and a third worker, so it can only find more.
      const { violated = NaN } = cellOf(report, `replayed.${fault}`)?.orders ?? {};
      expect(countOf('held') + countOf('violated')).toBe(real.length);
      expect(violated).toBeGreaterThanOrEqual(countOf('violated'));
      expect(violated > 0).toBe(countOf('violated') > 0);
    }
  },
);
