/**
 * Runs the user's commands for live servers. A failed command may still have taken effect, so the
 * server's state is checked by connecting, never by the exit code.
 */
import { spawn } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { killChildGroup } from '../../platform/processes/process-evidence.ts';
import { FaultNotApplied, UndoFailed } from '../../domain/errors.ts';
import { displayEndpoint, type Endpoint } from '../../domain/target.ts';
import { stringToText } from '../../domain/text.ts';
import { redactSecrets } from '../../domain/redact.ts';
import { untilTrue } from '../../platform/until-true.ts';

interface CommandedServer {
  readonly name: string;
  readonly endpoint: Endpoint;
}

const commandWithinMs = 60_000;
const downWithinMs = 30_000;
const downAfterFailureMs = 10_000;
/** The maximum time for a server command to take effect. */
export const settledWithinMs = commandWithinMs + downWithinMs;
const servesWithinMs = 60_000;
const answerWithinMs = 1000;

/**
 * Runs `command` with `sh -c`, with FENCEPOST_SERVER and FENCEPOST_ADDRESS set. Ctrl-C does not
 * interrupt it.
 * @throws {FaultNotApplied} `server-command` if it fails or takes longer than a minute
 */
export async function runServerCommand(command: string, server: CommandedServer): Promise<void> {
  requireDone(await run(command, server, { killLate: true }), server);
}

/**
 * Stops a server and waits until it refuses connections. An earlier restart would have no effect,
 * and the server would then exit.
 * @throws {FaultNotApplied} as `runServerCommand`
 */
export async function endServer(command: string, server: CommandedServer): Promise<void> {
  const failure = await run(command, server, { killLate: true });
  // Wait even after a failure: the server may be shutting down.
  const withinMs = failure === undefined ? downWithinMs : downAfterFailureMs;
  await untilDown(server.endpoint, withinMs);
  requireDone(failure, server);
}

/** Waits up to `withinMs` for a server to stop accepting connections. */
export async function untilDown(endpoint: Endpoint, withinMs: number): Promise<void> {
  await untilTrue(async () => !(await letsIn(endpoint)), withinMs);
}

function requireDone(failure: string | undefined, server: CommandedServer): void {
  if (failure === undefined) return;
  throw new FaultNotApplied(`the command for server ${server.name} failed: ${failure}`, {
    code: 'server-command',
    hint: 'run the command manually to find the cause; the fault is now being undone',
  });
}

/**
 * Runs the start command, even if the server is up, and waits until it accepts connections. This is
 * an undo action, so Ctrl-C does not interrupt it.
 * @param folder the working directory; the current one by default
 * @throws {UndoFailed} `server-not-back`
 */
export async function startServer(
  command: string,
  server: CommandedServer,
  folder?: string,
): Promise<void> {
  // Do not kill the process group on timeout: it may contain the server.
  const failure = await run(command, server, { folder, killLate: false });
  const { name, endpoint } = server;
  const timeoutMs = failure === undefined ? servesWithinMs : 0;
  if (await untilTrue(() => letsIn(endpoint), timeoutMs, undefined, 100)) return;
  const why = failure === undefined ? '' : `: its command failed: ${failure}`;
  throw new UndoFailed(`server ${name} at ${displayEndpoint(endpoint)} has not recovered${why}`, {
    code: 'server-not-back',
    hint: 'start the server manually, then run: fencepost heal',
  });
}

/**
 * Returns the cause of a failure, or undefined after exit code 0. Background children survive
 * Ctrl-C: the command has its own process group and no pipe to this process.
 */
async function run(
  command: string,
  { name, endpoint }: CommandedServer,
  { folder: cwd, killLate }: { readonly folder?: string | undefined; readonly killLate: boolean },
): Promise<string | undefined> {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-command-'));
  const said = openSync(join(folder, 'stderr'), 'w+');
  const child = spawn('sh', ['-c', command], {
    env: { ...process.env, FENCEPOST_SERVER: name, FENCEPOST_ADDRESS: displayEndpoint(endpoint) },
    stdio: ['ignore', 'ignore', said],
    detached: true,
    cwd,
  });
  let timer: NodeJS.Timeout | undefined;
  try {
    const how = await new Promise<string | undefined>((resolve) => {
      child.once('error', (error) => {
        resolve(error.message);
      });
      child.once('exit', (code, by) => {
        if (code === 0) resolve(undefined);
        else resolve(code === null ? `it was terminated by ${by ?? '?'}` : `exit code ${code}`);
      });
      timer = setTimeout(() => {
        if (killLate) killChildGroup(child.pid);
        child.unref();
        resolve(`it took longer than ${commandWithinMs / 1000} s`);
      }, commandWithinMs);
    });
    if (how === undefined) return undefined;
    const last = readFileSync(join(folder, 'stderr'), 'latin1').trim().split('\n').at(-1) ?? '';
    return stringToText(last === '' ? how : `${how}: ${redactSecrets(last).slice(0, 200)}`);
  } finally {
    clearTimeout(timer);
    closeSync(said);
    rmSync(folder, { recursive: true });
  }
}

function letsIn({ host, port }: Endpoint): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: answerWithinMs });
    const settle = (yes: boolean): void => {
      socket.destroy();
      resolve(yes);
    };
    socket.once('connect', () => {
      settle(true);
    });
    socket.once('timeout', () => {
      settle(false);
    });
    socket.once('error', () => {
      settle(false);
    });
  });
}
