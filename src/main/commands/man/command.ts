/** Hidden command that the build uses to generate the manual page. */
import { manPage } from './man-page.ts';
import type { RegisterCommand } from '../../../cli/command.ts';

export const registerMan: RegisterCommand = (program, io) => {
  program
    .command('__man', { hidden: true })
    .helpOption(false)
    .action(async () => {
      await io.out(manPage(program));
    });
};
