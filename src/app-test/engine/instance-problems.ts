/** The problems of an instance that does not start, or does not finish. */
import { exactDuration, formatDuration } from '../../base/domain/duration.ts';
import { shortRequest } from '../../chaos/model/short-request.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Instance } from '../instance/instance.ts';

export function crashedAtStart({ name, summary }: Instance): Inconclusive {
  return new Inconclusive(
    'program-crashed',
    `the program crashed while it started (instance ${name}, ${summary})`,
    'Check app.command, pass the variables that it needs in app.env, and create its tables in "prepare". Its output is in the run folder.',
  );
}

export function timedOut(
  { name, summary, valve }: Instance,
  timeoutMs: number,
  shouldExit: boolean,
): Inconclusive {
  const last = valve.trace.exchanges.at(-1)?.request.text;
  const place = last === undefined ? '' : `; last request: ${shortRequest(last)}`;
  return new Inconclusive(
    'timeout',
    `program instance ${name} did not finish within ${formatDuration(timeoutMs)} (${summary}${place})`,
    `Raise app.timeout, such as "timeout: ${exactDuration(4 * timeoutMs)}"${shouldExit ? ', or set "mode: service" if the program does not exit' : ''}.`,
  );
}
