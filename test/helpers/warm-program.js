/**
 * Runs command lines of the built program one after the other, so that its modules load only once.
 * See warm-programs.ts. It ends like the real process if a command leaves anything running.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { main } from '../../dist/main/main.js';

const exit = process.exit.bind(process);
const startFolder = process.cwd();
const emitters = [process, process.stdout, process.stderr];
const listeners = () =>
  emitters.flatMap((emitter) =>
    emitter
      .eventNames()
      .flatMap((name) => emitter.listeners(name).map((one) => [emitter, name, one])),
  );
const resources = () => process.getActiveResourcesInfo();
/** The output streams and the channel to the test remain. */
const isBusy = () => resources().length > 3 || resources().some((name) => name !== 'PipeWrap');

process.on('message', async ({ argv, env, cwd, endMark }) => {
  process.chdir(cwd);
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
  const before = listeners();
  const code = await new Promise((resolve) => {
    process.exit = resolve;
    void main(argv);
  });
  // A socket that is being closed needs a few turns.
  for (let turn = 0; turn < 20 && isBusy(); turn += 1) await sleep(1);
  if (isBusy()) exit(code);
  process.chdir(startFolder);
  for (const [emitter, name, one] of listeners())
    if (!before.some((old) => old[2] === one)) emitter.off(name, one);
  for (const stream of [process.stdout, process.stderr]) stream.write(`${endMark}${code}\n`);
});
process.on('disconnect', () => exit(0));
