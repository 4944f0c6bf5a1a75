/** Application files that run mailer.js under a stand-in engine, whose commands can be made to fail. */
import { fixture, mailer, pidLog, scratchFolder } from '../../helpers/app-harness.ts';

const engine = (verb: string) => ['sh', fixture('engine.sh'), verb, '${container}'];

export function inContainer(variants: string, changes: object = {}) {
  const state = scratchFolder();
  const { file, alive } = pidLog();
  const spec = mailer(variants, {
    app: {
      command: [...engine('run'), ...mailer(variants).app.command],
      container: {
        pause: engine('pause'),
        resume: engine('unpause'),
        stop: engine('rm'),
        ...changes,
      },
    },
    env: { ENGINE_STATE: state, PID_FILE: file, LEASE_MS: 60_000, API_TOKEN: 'mail-credential' },
  });
  return { spec, state, alive };
}
