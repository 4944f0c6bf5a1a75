/** Commands, flags, names and schemas that programs written for a release depend on. */
import { afterAll, expect, test } from 'vitest';
import { expectJson, expectLines } from './baseline.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace();
afterAll(() => workspace.close());

test('commands keep their flags, and flags keep their choices', async () => {
  // The manual has the help of every command.
  const manual = (await workspace.run('__man')).stdout.replaceAll('\\-', '-');
  const lines = manual
    .split(/^\.SH "FENCEPOST /m)
    .slice(1)
    .flatMap((section) => {
      const command = section.slice(0, section.indexOf('"')).toLowerCase();
      const options = [...section.matchAll(/^\.B (-[^<[\n]*)(.*)\n(.*)/gm)];
      return [
        command,
        ...options.flatMap(([, flags = '', value, help = '']) => {
          const choices = /choices: (.*?)(?:default|\))/.exec(help)?.[1]?.match(/[\w-]+/g) ?? [];
          const forms = value === '' ? [''] : [' VALUE', ...choices.map((choice) => ` ${choice}`)];
          return flags
            .trim()
            .split(', ')
            .flatMap((flag) => forms.map((form) => `${command} ${flag}${form}`));
        }),
      ];
    });
  expectLines('flags', lines);
});

test('audit checks keep their ids', async () => {
  expectLines(
    'audit-checks',
    (await workspace.run('audit --list')).stdout.match(/^[A-Z]\d\d/gm) ?? [],
  );
});

const names = /\.(?:schemaVersion|id|name)$/;
const constants = /\.(?:const|enum\[\]|type)$/;

test.each([
  ['scenario-names', 'run --list -o json', names],
  ['worker-schema', 'run --worker-schema', constants],
  ['history-schema', 'check --schema', constants],
])('%s: %s', async (name, command, values) => {
  expectJson(name, await workspace.run(command), 0, values);
});

test.each([
  ['ls --no-such-flag', 2],
  ['ls --target nonsense', 2],
  ['check history.jsonl --invariant order-closed-once', 3],
])('%s exits %i', async (command, code) => {
  expect((await workspace.run(command)).code).toBe(code);
});

test('a protocol 1 worker passes its scenario', async () => {
  expectJson('run', await workspace.run('run handover.yaml --lab -o json'), 0);
});
