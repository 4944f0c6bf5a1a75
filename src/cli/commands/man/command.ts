/** The hidden command by which the build writes the manual page of the package. */
import { manPage } from './man-page.ts';
import type { RegisterCommand } from '../command.ts';

export const registerMan: RegisterCommand = (program, io) => {
  program
    .command('__man', { hidden: true })
    .helpOption(false)
    .action(async () => {
      await io.out(manPage(program));
    });
};
