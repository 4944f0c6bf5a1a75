/** `fencepost completion SHELL`, and the hidden command that its scripts call at each Tab. */
import { Argument } from 'commander';
import { asLines } from '../../../cli/output.ts';
import type { RegisterCommand } from '../../../cli/command.ts';
import { completionScript, shells } from './complete-scripts.ts';

const details = `
Examples:
  source <(fencepost completion bash)
  fencepost completion bash \\
    > ~/.local/share/bash-completion/completions/fencepost
  fencepost completion zsh > "\${fpath[1]}/_fencepost"
  fencepost completion fish > ~/.config/fish/completions/fencepost.fish`;

export const registerCompletion: RegisterCommand = (program, io) => {
  program
    .command('completion')
    .description('Print the tab-completion script for a shell.')
    .addArgument(new Argument('<shell>').choices(shells))
    .addHelpText('after', details)
    .action(async (shell: string) => {
      await io.out(completionScript(shell));
    });
};

/** For completion scripts: takes the typed words and prints one candidate per line. */
export const registerComplete: RegisterCommand = (program, io) => {
  program
    .command('__complete', { hidden: true })
    .argument('[words...]')
    .allowUnknownOption()
    .passThroughOptions()
    .helpOption(false)
    .action(async (words: readonly string[]) => {
      const { completeWords } = await import('./complete.ts');
      let candidates = completeWords(program, words);
      if (typeof candidates === 'string') {
        const { askFor } = await import('./complete-values.ts');
        candidates = await askFor(candidates, words, io);
      }
      await io.out(asLines(candidates));
    });
};
