/** Runs the `console` blocks in the README and docs/, and checks the documented output. */
import pLimit from 'p-limit';
import { beforeAll, describe, expect, test } from 'vitest';
import { readConsoleBlocks, sameOutput, type ConsoleCommand } from '../helpers/console-session.ts';
import { pages, type Page } from '../helpers/pages.ts';
import { readerOf, type Reader } from '../helpers/reader-shell.ts';

interface Result {
  readonly output: readonly string[];
  readonly exitCode: number;
}

const sessions = pages.flatMap((page) => {
  const commands = readConsoleBlocks(page.text);
  return commands.length === 0 ? [] : [{ ...page, page, commands }];
});

/** The long sessions mostly wait for real pauses. */
const twoAtOnce = pLimit(2);

describe.concurrent.each(sessions)('the session of $name', ({ page, commands }) => {
  let results: readonly Result[] = [];
  beforeAll(async () => {
    results = await twoAtOnce(() => playPage(page, commands));
  }, 600_000);

  test('has a result for each command', () => {
    expect(results.length).toBe(commands.length);
  });

  test.each(commands.map((one, index) => ({ ...one, index, title: one.command.split('\n')[0] })))(
    'line $line matches the output of `$title`',
    ({ index, command, output, exitCode }) => {
      const result = results[index];
      // Locks are listed in scan order, which varies between servers.
      const order = command.startsWith('fencepost ls') ? sorted : same;
      if (!sameOutput(order(output), order(result?.output ?? []))) {
        expect(result?.output.join('\n')).toBe(output.join('\n'));
      }
      expect(result?.exitCode).toBe(exitCode);
    },
  );
});

const same = (lines: readonly string[]): readonly string[] => lines;
const sorted = (lines: readonly string[]): readonly string[] => [...lines].sort();

async function playPage(
  page: Page,
  commands: readonly ConsoleCommand[],
): Promise<readonly Result[]> {
  const reader = await readerOf(page);
  return play(commands, reader).finally(() => reader.leave());
}

const mark = '@@fencepost-documents@@';

/** Runs all commands in one shell so that they share variables and servers. */
async function play(
  commands: readonly ConsoleCommand[],
  reader: Reader,
): Promise<readonly Result[]> {
  const script = commands
    .map(({ command }) => `${command}\nprintf '%s %s\\n' '${mark}' "$?"`)
    .join('\n');
  const text = await reader.bash(script);
  const results: { output: string[]; exitCode: number }[] = [];
  let output: string[] = [];
  for (const line of text.split('\n')) {
    const at = line.indexOf(mark);
    if (at === -1) {
      if (!isOfOthers(line)) output.push(line);
      continue;
    }
    if (at > 0) output.push(line.slice(0, at));
    results.push({ output, exitCode: Number(line.slice(at + mark.length)) });
    output = [];
  }
  return results;
}

/** Matches `lab down` output about runs killed by other tests. Its cleanup is machine-wide. */
function isOfOthers(line: string): boolean {
  return /^fencepost: removed .*, left over from an earlier run$/.test(line);
}
