/** Checks the `sh` blocks in the README and docs/, which show no output. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { blocksOf, textOf } from '../helpers/documents.ts';
import { pages, type Page } from '../helpers/pages.ts';
import { readerOf, withoutServers, type Reader } from '../helpers/reader-shell.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** The commands for contributors run in a clone, and start their own servers. */
const forUsers = pages.filter(({ name }) => !name.startsWith('docs/contributing/'));

const forOwnServers = forUsers.flatMap((page) => {
  const commands = shellCommands(page).filter((line) => !/^(?:npm|alias) /.test(line));
  return commands.length === 0 ? [] : [{ ...page, page, commands }];
});

describe.each(forOwnServers)(
  'commands in $name that require a user-supplied server',
  ({ page, commands }) => {
    let reader: Reader;
    beforeAll(async () => {
      reader = await readerOf(page);
    });
    afterAll(() => reader.leave());

    test.each(commands)('`%s` is valid and fails only to connect', async (command) => {
      const text = await reader.bash(`${withoutServers(command)}; echo "exit $?"`);
      const needsNoServer = /^fencepost context add | --server-log /.test(command);
      const exit = needsNoServer ? /^exit 0$/m : /^exit 4$/m;
      expect(text).toMatch(
        command.startsWith('fencepost ') ? exit : /^Could not connect to Redis/m,
      );
    });
  },
);

describe('the first commands of the README', () => {
  const commands = shellCommands({ name: 'README.md', text: textOf('README.md') });

  test('match the commands that CI runs', async () => {
    const ci = (await readFile(join(root, '.ci/run'), 'utf8')).split('\n');
    const npm = commands
      .filter((line) => line.startsWith('npm '))
      .flatMap((line) => line.split(' && '));
    expect(npm).toEqual(['npm ci', 'npm run demo', 'npm test']);
    expect(npm.filter((part) => !ci.includes(part))).toEqual([]);
  });

  test('define a working `fencepost` alias', async () => {
    const alias = commands.find((line) => line.startsWith('alias '));
    const reader = await readerOf({ name: '', text: '' });
    const script = `shopt -s expand_aliases; PATH=\${PATH#*:}; cd '${root}'\n${alias ?? ''}\ncd /\nfencepost --version`;
    expect(await reader.bash(script)).toMatch(/^\d+\.\d+\.\d+\n$/);
    await reader.leave();
  });
});

/** Returns the commands in `sh` blocks. A trailing `\` continues a command. */
function shellCommands({ text }: Page): readonly string[] {
  return blocksOf(text)
    .filter(({ language }) => language === 'sh')
    .flatMap(({ lines }) => lines.join('\n').split(/(?<!\\)\n/));
}
