import type { Argument, Command, Option } from 'commander';
import { expect, test } from 'vitest';
import { completeWords } from '../../../../../src/main/commands/completion/complete.ts';
import { processIo } from '../../../../../src/cli/io.ts';
import { buildProgram } from '../../../../../src/main/program.ts';

/** Labels of values that cannot be completed: free-form, or known only to the server. */
const open = new Set(
  `duration n glob url owner token text reason command key user name username day variable seed shard
  [host]:port host:port guard=reason column=value log-id glob=key name=url name=value new-name pattern run trial word words step request header host entry server`.split(
    /\s+/,
  ),
);

/** Returns each argument and each option that takes a value, with the words that precede it. */
function takersOf(
  command: Command,
  before: readonly string[],
): readonly (readonly [Option | Argument, readonly string[]])[] {
  const options = command.options
    .filter(({ required, optional }) => required || optional)
    .map((option) => [option, [...before, option.long ?? '', '']] as const);
  const operands = command.registeredArguments.map((argument, index) => {
    return [argument, [...before, ...Array.from({ length: index }, () => 'x'), '']] as const;
  });
  const subs = command.commands.flatMap((sub) => takersOf(sub, [...before, sub.name()]));
  return [...options, ...operands, ...subs];
}

test('completes the values of every option and argument that is not free-form', async () => {
  const program = await buildProgram(
    processIo([]),
    () => true,
    () => undefined,
  );
  const silent = takersOf(program, []).flatMap(([taker, words]) => {
    const offered = completeWords(program, words);
    if (typeof offered === 'string' || offered.length > 0) return [];
    const label = 'flags' in taker ? /[<[](.*)[>\]]$/.exec(taker.flags)?.[1] : taker.name();
    return open.has(label ?? '') ? [] : [words.join(' ')];
  });
  expect(silent).toEqual([]);
});
