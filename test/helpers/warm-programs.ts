/**
 * Loading the program takes most of the time of a short command. A test file therefore keeps the
 * processes that ran such commands, and gives each its next command line when it is free.
 */
import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Ran } from './fencepost.ts';

const script = fileURLToPath(new URL('warm-program.js', import.meta.url));
/** Nothing that these do depends on the life of their process. */
const shortCommand =
  /^(?:ls|show|release|clean|history|log|audit|context|conventions|checklist|check|report|__complete)$/;
/** These are read when a process starts or a library loads. */
const startVariable = /^(?:NODE_|LD_|GRPC_|SSL_|TZ$|LANG$|LC_)/;

class WarmProgram {
  readonly #child = fork(script, { execArgv: [], stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
  readonly #closed = once(this.#child, 'close') as Promise<[number | null]>;

  get isRunning() {
    return this.#child.connected;
  }

  async run(argv: readonly string[], env: NodeJS.ProcessEnv, cwd: string): Promise<Ran> {
    const endMark = randomUUID();
    const texts = ['', ''];
    const marked = [this.#child.stdout, this.#child.stderr].map(
      (stream, at) =>
        new Promise<[number]>((resolve) => {
          stream?.setEncoding('utf8').removeAllListeners('data');
          stream?.on('data', (text: string) => {
            const all = (texts[at] = `${texts[at] ?? ''}${text}`);
            const [, code] = new RegExp(`${endMark}(\\d+)\n$`).exec(all.slice(-50)) ?? [];
            if (code !== undefined) resolve([Number(code)]);
          });
        }),
    );
    this.#child.send({ argv, env, cwd, endMark });
    const [code] = await Promise.race([
      this.#closed,
      Promise.all(marked).then(([one]) => one ?? []),
    ]);
    const [stdout = '', stderr = ''] = texts.map((text) => text.split(endMark)[0]);
    return { stdout, stderr, code: code ?? undefined };
  }

  async stop() {
    this.#child.kill('SIGKILL');
    await this.#closed;
  }
}

const all = new Set<WarmProgram>();
const free: WarmProgram[] = [];

export function canRunWarm(args: readonly string[], addedEnv: object) {
  const readsInput = args.some((one) => one === '-' || one === '/dev/stdin');
  const needsStart = Object.keys(addedEnv).some((name) => startVariable.test(name));
  const onlyPlans = args[0] === 'run' && (args.includes('--dry-run') || args.includes('--list'));
  return (shortCommand.test(args[0] ?? '') || onlyPlans) && !readsInput && !needsStart;
}

export async function runWarm(
  argv: readonly string[],
  env: NodeJS.ProcessEnv,
  cwd = process.cwd(),
) {
  const program = free.pop() ?? new WarmProgram();
  all.add(program);
  const ran = await program.run(argv, env, cwd);
  if (program.isRunning) free.push(program);
  return ran;
}

export async function stopWarmPrograms() {
  const stopped = [...all].map((program) => program.stop());
  all.clear();
  free.length = 0;
  await Promise.all(stopped);
}
