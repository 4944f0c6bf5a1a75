/** `fencepost heal`: undoes what interrupted runs left behind. */
import { exitCodes } from '../../../domain/errors.ts';
import { redactSecrets } from '../../../domain/redact.ts';
import { printable } from '../../../platform/terminal/escape.ts';
import { toJsonText } from '../../../platform/terminal/json.ts';
import { addOutputOption } from '../../output.ts';
import type { RegisterCommand } from '../command.ts';
import { chaosSystems } from '../../../systems/registry.ts';

const details = `
Examples:
  fencepost heal
  FENCEPOST_PASSWORD=… fencepost heal -o json    # for a target with a password

The exit code is 7 if a change could not be undone. Run the command again when
the server is reachable.`;

export const registerHeal: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('heal')
    .description(
      'Clean up after interrupted runs: paused workers, keys, schemas and lab servers.\n' +
        "Active runs are not affected. The target's password is read from\n" +
        "FENCEPOST_PASSWORD, and the resource's from its URL in FENCEPOST_RESOURCE.",
    );
  addOutputOption(command, ['table', 'json']).addHelpText('after', details);
  command.action(async (options: { output: string }) => {
    const { heal } = await import('../../../chaos/heal.ts');
    const { secretsFrom } = await import('../../../chaos/recovery/secrets.ts');
    const runs = await heal(await chaosSystems(), io.env, secretsFrom(io.env));
    const { tidyLabs } = await import('../../../lab/leftovers.ts');
    const labs = await tidyLabs(io.env);
    for (const line of labs) io.err(`fencepost: ${line}\n`);
    if (options.output === 'json') {
      await io.out(`${toJsonText({ schemaVersion: 1, runs })}\n`);
    } else {
      if (runs.length === 0 && labs.length === 0) io.err('fencepost: nothing to heal\n');
      for (const { runId, undone, left } of runs) {
        const lines = [
          ...undone.map((what) => `${runId}  undone  ${what}`),
          ...left.map((what) => `${runId}  LEFT    ${what}`),
        ];
        for (const line of lines) await io.out(`${redactSecrets(printable(line))}\n`);
      }
    }
    if (runs.some(({ left }) => left.length > 0)) setExit(exitCodes.undo);
  });
};
