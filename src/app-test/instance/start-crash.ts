/** Describes a service that ended before it was ready. */
import { Inconclusive } from '../../services/inconclusive.ts';
import type { Instance } from './instance.ts';

export function crashedAtStart({ name, summary }: Instance): Inconclusive {
  return new Inconclusive(
    'program-crashed',
    `the program crashed while it started (instance ${name}, ${summary})`,
    'Check app.command, pass the variables that it needs in app.env, and create its tables in "prepare". Its output is in the run folder.',
  );
}
