/** The examples in the manual of 0.11.0 are still accepted. Nothing is started. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { afterAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { z } from 'zod';
import { parseAppFile } from '../../src/app-test/file/read.ts';
import { parseContexts } from '../../src/cli/config/contexts-schema.ts';
import { parseConventions } from '../../src/cli/config/conventions-schema.ts';
import type { Io } from '../../src/cli/io.ts';
import { buildProgram } from '../../src/main/program.ts';
import { parseProfile } from '../../src/release-gate/file/profile-schema.ts';
import { parseWaivers } from '../../src/release-gate/file/waivers-schema.ts';
import { parseScenario } from '../../src/scenario-run/file/schema.ts';
import { invariantLevels } from '../../src/scenario-run/invariants/registry.ts';
import { appSystems, conventionCatalogs } from '../../src/systems/registry.ts';
import { allChecks, suites } from '../helpers/audit-checks.ts';
import { catalog } from '../helpers/chaos.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace(['manual']);
afterAll(() => workspace.close());
// The examples name these files, but do not show them.
for (const name of ['setup.sql', 'stock.sql', 'rows.sql'])
  writeFileSync(join(workspace.folder, name), 'SELECT 1');
mkdirSync(join(workspace.folder, 'server'));

const silent: Io = {
  out: () => Promise.resolve(),
  tell: () => Promise.resolve(),
  err: () => undefined,
  env: {},
  outIsTerminal: false,
  errIsTerminal: false,
  inIsTerminal: false,
  columns: undefined,
  color: false,
  signal: new AbortController().signal,
  lost: undefined,
  holdExit: () => () => undefined,
};

function withSubcommands(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(withSubcommands)];
}

test.each(workspace.read('commands.txt').trim().split('\n'))('%s', async (line) => {
  const words = (line.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) =>
    word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'),
  );
  const program = await buildProgram(
    silent,
    ({ name }) => name === words[1],
    () => undefined,
  );
  const reached: string[] = [];
  for (const command of program.commands.flatMap(withSubcommands))
    command.action(() => void reached.push(command.name()));
  await program.parseAsync(words.slice(1), { from: 'user' });
  expect(reached).toEqual([expect.toBeOneOf(words.slice(1, 3))]);
});

const [systems, catalogs] = await Promise.all([appSystems(), conventionCatalogs()]);
const mapping = (text: string) => z.record(z.string(), z.unknown()).parse(parse(text));
const scenario = (value: object, file: string) =>
  parseScenario(stringify(value), file, invariantLevels, catalog);
const statements = mapping(workspace.read('own-statements-24.yaml'));
const steps = mapping(workspace.read('writing-scenarios-7.yaml'));
/** The first application file, with the trigger and the invariant to which later examples refer. */
const application = {
  ...mapping(workspace.read('app-file-6.yaml')),
  app: { command: 'true', mode: 'service', env: { PORT: '${port}' }, trigger: 'POST /' },
  dependencies: { db: { type: 'postgres' }, mail: { type: 'http' } },
  invariants: [{ 'at-most-once': { name: 'one-render', on: 'mail', request: 'POST /render' } }],
};

type Reader = (text: string, file: string) => unknown;

const readApplication: Reader = (text, file) => parseAppFile(text, file, { env: {}, systems });

/** By the first of these keys that the file has. */
const wholeFiles: Readonly<Record<string, Reader>> = {
  app: readApplication,
  resource: (text, file) => parseScenario(text, file, invariantLevels, catalog),
  contexts: parseContexts,
  conventions: (text, file) => parseConventions(text, file, catalogs),
  waivers: (text, file) => parseWaivers(text, file, allChecks, Date.parse('2026-12-01')),
  locks: (text, file) => parseProfile(text, file, suites),
};

/** An example without `version` shows some keys of the first whole file of its kind. */
const readPart: Reader = (text, file) => {
  const part = mapping(text);
  if (file.includes('own-statements'))
    return scenario(
      { ...statements, resource: { ...(statements['resource'] as object), ...part } },
      file,
    );
  if (file.includes('writing-scenarios'))
    return scenario({ ...steps, controls: [], ...part }, file);
  const app = { ...application.app, ...(part['app'] as object) };
  const dependencies = { ...application.dependencies, ...(part['dependencies'] as object) };
  return readApplication(stringify({ ...application, ...part, app, dependencies }), file);
};

test.each(readdirSync(workspace.folder).filter((name) => name.endsWith('.yaml')))('%s', (name) => {
  const text = workspace.read(name);
  const keys = mapping(text);
  const [, readWhole] = Object.entries(wholeFiles).find(([key]) => key in keys) ?? [];
  const read = 'version' in keys ? readWhole : readPart;
  expect(read?.(text, join(workspace.folder, name))).toBeDefined();
});
