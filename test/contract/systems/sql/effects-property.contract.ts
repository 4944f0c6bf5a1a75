/** Compares plans with dumps of the whole database, on generated schemas. */
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import type { ReleaseEffect } from '../../../../src/locks/model/effect.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import '../../../helpers/seed-properties.ts';
import { dialoguePlan, objections } from '../../on-call/release/dialogue-plan.ts';
import { execute, overriding } from '../../on-call/release/in-process.ts';
import { dumpDatabase, missingFrom, type DumpedRow } from './database-dump.ts';
import { connect, openSql, type TestDatabase } from './database.ts';
import {
  editOf,
  schemaSpec,
  statementsOf,
  type Flavor,
  type SchemaSpec,
} from './effect-schemas.ts';

const resets = {
  postgres:
    'DROP SCHEMA IF EXISTS public, archive CASCADE; CREATE SCHEMA public; CREATE SCHEMA archive',
  mysql: `SET foreign_key_checks = 0; DROP DATABASE IF EXISTS archive; DROP DATABASE effects; SET foreign_key_checks = 1;
    CREATE DATABASE archive; CREATE DATABASE effects; USE effects`,
};

export function testEffectsProperty(server: TestDatabase, flavor: Flavor, numRuns: number) {
  test('a release changes only what its plan named, and a promised undo restores the database', async () => {
    await server.query('CREATE DATABASE effects');
    const url = server.url().replace(/\w+$/, 'effects');
    const session = await connect(url);
    onTestFinished(session.close);
    const results: string[] = [];
    await fc.assert(
      fc.asyncProperty(schemaSpec(flavor), async (spec) => {
        await session.query([resets[server.system], ...statementsOf(spec)].join(';\n'));
        const backend = await openSql(url);
        try {
          results.push(
            await checkRelease(backend, spec, () => dumpDatabase(session, server.system)),
          );
        } finally {
          await backend.close();
        }
      }),
      { numRuns },
    );
    // Plans that never promise an undo would satisfy the property too.
    for (const result of ['undone', 'changed other rows'])
      expect(results.filter((one) => one === result).length, result).toBeGreaterThan(numRuns / 10);
  });
}

const isClaim = ({ table, cells }: DumpedRow) => table.startsWith('exports') && cells['id'] === '3';

async function checkRelease(backend: Backend, spec: SchemaSpec, dump: () => Promise<DumpedRow[]>) {
  const edit = editOf(spec);
  const before = await dump();
  const refusals = await objections(backend, 'exports:3', { edit });
  const plan = await dialoguePlan(backend, 'exports:3', { edit, ...overriding('side-effects') });
  const { effects = [], undo } = plan.preview;
  expect(await dump(), 'after the plan').toEqual(before);
  expect(effects.filter(({ kind }) => kind === 'unknown')).toEqual([]);

  const report = await execute(backend, plan);
  const after = await dump();
  if (report.outcome === 'refused') {
    expect(
      effects.map(({ kind }) => kind),
      report.result.reply,
    ).toContain('restricted');
    expect(after).toEqual(before);
    return 'refused';
  }
  expect(report).toMatchObject({ outcome: 'released', exitCode: 0 });
  const lost = missingFrom(after, before).filter((row) => !isClaim(row));
  const added = missingFrom(before, after).filter((row) => !isClaim(row));
  for (const { table } of [...lost, ...added]) expectNamed(effects, table, lost);
  if (lost.length > 0) expect(refusals).toEqual(['side-effects']);
  if (spec.children.length + spec.hooks.length === 0 && !spec.deletes) expect(refusals).toEqual([]);

  const named = [
    ...edit.set.map((one) => one.split('=')[0]),
    ...effects.map(({ object }) => object),
  ];
  expect(named).toEqual(expect.arrayContaining(changedColumns(before, after)));
  if (undo?.can !== true) return lost.length + added.length > 0 ? 'changed other rows' : 'final';
  expect(await report.undo()).toEqual({ outcome: 'restored', notRestored: [] });
  expect(await dump(), 'after the undo').toEqual(before);
  return 'undone';
}

function changedColumns(before: readonly DumpedRow[], after: readonly DumpedRow[]) {
  const [old = {}, now = {}] = [before, after].map((dump) => dump.find(isClaim)?.cells);
  return Object.keys(now).filter((column) => now[column] !== old[column]);
}

function expectNamed(effects: readonly ReleaseEffect[], table: string, lost: readonly DumpedRow[]) {
  if (table === 'history') {
    expect(effects.map(({ kind }) => kind)).toContain('versioning');
  } else if (table.endsWith('_log')) {
    expect(effects.map(({ object }) => `${object}_log`)).toContain(table);
  } else {
    const cascades = effects.filter(({ kind, object }) => kind === 'cascade' && object === table);
    const counted = cascades.reduce((sum, { rows = 0 }) => sum + rows, 0);
    expect(cascades, table).not.toEqual([]);
    expect(counted, table).toBe(lost.filter((row) => row.table === table).length);
  }
}
