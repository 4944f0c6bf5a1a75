/** The script of `run core` convicts every faulty program that any `pause` trial convicts. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startTest } from '../../helpers/app-harness.ts';
import { knownVerdicts, readRecords } from '../../helpers/known-verdicts.ts';
import { backgroundSources } from '../../programs/services/catalog.ts';
import { fileOf } from '../background/run.ts';

/** Each of its trials takes minutes. */
const slowProgram = 'reminders/faulty-named';

const backgroundPrograms = readdirSync(backgroundSources).flatMap((project) =>
  readdirSync(join(backgroundSources, project))
    .filter((file) => /^faulty.*\.yaml$/.test(file))
    .map((file) => `${project}/${file.replace('.yaml', '')}`),
);

/** With only this fault, `--fail-fast` begins with the script, prints its table, and then runs the other trials. */
async function expectScriptSuffices(file: string) {
  const { out, ended } = startTest(file, '--fault', 'pause', '--fail-fast');
  const { code, stdout, stderr } = await ended;
  const [, table = ''] = /the script has ended.*\n((?:(?!fencepost:).*\n)*)/.exec(stderr) ?? [];
  const isConvicted = code === 1 && readRecords(join(out, 'latest')).trials.length > 0;
  process.stdout.write(`${file}: ${isConvicted ? 'convicted' : `exit ${code}`}\n`);
  expect(table.includes('VIOLATED'), stderr + stdout).toBe(isConvicted);
}

it.each(
  knownVerdicts.filter(
    ({ exitCodes, options }) => exitCodes.join() === '1' && !options.includes('overlap'),
  ),
)('$name', ({ file }) => expectScriptSuffices(file));

it.each(backgroundPrograms.filter((one) => one !== slowProgram))('%s', async (program) =>
  expectScriptSuffices(await fileOf(program)),
);
