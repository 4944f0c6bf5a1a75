/** A command in the manual or the help can be pasted into zsh, on a system without GNU tools. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { blocksOf } from '../../helpers/documents.ts';
import { pages } from '../../helpers/pages.ts';

const cli = new URL('../../../src/', import.meta.url);

const inManual = pages
  .flatMap(({ text }) => blocksOf(text))
  .flatMap(({ language, lines }) =>
    lines.filter((line) => language === 'sh' || line.startsWith('$ ')),
  );
const inHelp = readdirSync(cli, { recursive: true, encoding: 'utf8' })
  .filter((name) => /(?:command|program)\.ts$/.test(name))
  .flatMap(
    (name) =>
      readFileSync(new URL(name, cli), 'utf8').match(
        /^ {2}(?:fencepost |source |export [A-Z]|FENCEPOST_).*/gm,
      ) ?? [],
  );
const commands = [...inManual, ...inHelp];

test('no command has a comment, or a pattern that zsh would expand', () => {
  expect(Math.min(inManual.length, inHelp.length)).toBeGreaterThan(30);
  const unquoted = (line: string) => line.replaceAll(/'[^']*'|"[^"]*"|\$\?/g, '');
  expect(commands.filter((line) => /(?:^|\s)#|\?|:\*/.test(unquoted(line)))).toEqual([]);
});

test('no command requires GNU tools', () => {
  const gnu = /\bdate [^|)]*-d |\bsed -i |\bstat -c|\bgrep -\w*P|(?:^| )(?:timeout|tac|nproc) /;
  expect(commands.filter((line) => gnu.test(line))).toEqual([]);
});
