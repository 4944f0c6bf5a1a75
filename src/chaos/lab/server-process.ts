/** Spawns a lab server, waits for readiness and reports startup failures. */
import { spawn, type ChildProcess } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  lchownSync,
  openSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Interrupted, TargetError } from '../../base/domain/errors.ts';
import { bytesToText } from '../../base/domain/text.ts';
import type { Environment } from '../../base/domain/env.ts';
import type { LabPlan, ServerPlan } from './plan.ts';

const readyDeadlineMs = 45_000;
const pollMs = 25;

/** The server exited because its port was in use. Retry with other ports. */
export class PortTaken extends TargetError {}

/** A stall of the machine made a new cluster fail over. Retry with new servers. */
export class EarlyFailover extends TargetError {}

/** A temporary server is running, but did not answer in time. A scenario is then inconclusive. */
export class SlowLab extends TargetError {}

/**
 * Starts the server in its own process group and logs to a file, so that it survives Ctrl-C and
 * this program's exit.
 */
export function spawnServer(
  plan: ServerPlan,
  args: readonly string[],
  env: Environment,
): ChildProcess {
  for (const [file, text] of Object.entries(plan.files)) writeFileSync(file, text, { mode: 0o600 });
  if (plan.account !== undefined) {
    chmodSync(dirname(plan.dataDir), 0o711);
    const { uid, gid } = plan.account;
    for (const path of [plan.dataDir, ...Object.keys(plan.files)]) chownSync(path, uid, gid);
  }
  const log = openSync(plan.logFile, 'a', 0o600);
  try {
    const child = spawn(plan.file, args, {
      cwd: plan.workingFolder ?? dirname(plan.logFile),
      detached: true,
      ...plan.account,
      // Output to the lab folder identifies a server that has no record.
      stdio: ['ignore', log, log],
      env: {
        PATH: env['PATH'],
        HOME: env['HOME'],
        LD_LIBRARY_PATH: env['LD_LIBRARY_PATH'],
        LC_ALL: 'C',
        ...plan.env,
      },
    });
    // A program that cannot be executed is reported by waitUntilReady, from pid and log.
    child.once('error', (error) => {
      writeFileSync(plan.logFile, `${error.message}\n`, { flag: 'a' });
    });
    child.unref();
    return child;
  } finally {
    closeSync(log);
  }
}

/**
 * Resolves when the server is ready.
 * @throws {PortTaken} if it exited because its port was in use
 * @throws {TargetError} with the end of its log, if it exited or timed out
 */
export async function waitUntilReady(
  plan: ServerPlan,
  child: ChildProcess,
  signal: AbortSignal | undefined,
): Promise<void> {
  const deadline = Date.now() + readyDeadlineMs;
  for (;;) {
    throwIfAborted(signal);
    if (hasEnded(child)) throw notReady(plan, 'exited before it was ready');
    const ready = await plan.isReady().catch(() => false);
    // Check again: if the child died, another process may have replied on its port.
    if (ready && !hasEnded(child)) return;
    if (Date.now() > deadline) {
      throw notReady(plan, `was not ready within ${readyDeadlineMs / 1000} s`, SlowLab);
    }
    await delay(pollMs);
  }
}

/**
 * Resolves when the command that fills the server's data folder has succeeded.
 * @throws {TargetError} with the end of the log, if it failed or timed out
 */
export async function waitUntilInitialized(
  plan: ServerPlan,
  child: ChildProcess,
  signal: AbortSignal | undefined,
): Promise<void> {
  const deadline = Date.now() + readyDeadlineMs;
  while (!hasEnded(child)) {
    throwIfAborted(signal);
    if (Date.now() > deadline) {
      throw notReady(plan, `was not ready within ${readyDeadlineMs / 1000} s`, SlowLab);
    }
    await delay(pollMs);
  }
  if (child.exitCode !== 0) throw notReady(plan, 'exited before it was ready');
}

/**
 * Resolves when the servers have formed a cluster.
 * @throws {EarlyFailover}
 * @throws {TargetError} on timeout
 */
export async function waitUntilTogether(
  plan: LabPlan,
  signal: AbortSignal | undefined,
): Promise<void> {
  const deadline = Date.now() + readyDeadlineMs;
  while ((await plan.isTogether?.().catch(() => false)) === false) {
    throwIfAborted(signal);
    if ((await plan.hasFailedOver?.().catch(() => false)) === true) {
      throw new EarlyFailover('the temporary servers failed over while they were starting', {
        code: 'lab-not-ready',
        hint: 'the machine may be overloaded; try again',
        definite: true,
      });
    }
    if (Date.now() > deadline) {
      throw new SlowLab(
        `${plan.servers.map(({ name }) => name).join(', ')} did not form a cluster within ${readyDeadlineMs / 1000} s`,
        { code: 'lab-not-ready', hint: 'the machine may be overloaded; try again', definite: true },
      );
    }
    await delay(pollMs);
  }
}

function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted !== true) return;
  throw new Interrupted({}, 'while servers were starting');
}

/** Resolves when the child has ended and was reaped, so that its ports are free. */
export function waitForEnd(child: ChildProcess): Promise<void> {
  if (hasEnded(child)) return Promise.resolve();
  // The child was unref'd at spawn. Keep the event loop alive while waiting.
  child.ref();
  return new Promise((resolve) => {
    child.once('exit', () => {
      resolve();
    });
  });
}

/** @throws {TargetError} if the server fails or times out, because its data may then be incomplete */
export async function stopCleanly(plan: ServerPlan, child: ChildProcess): Promise<void> {
  const timer = setTimeout(() => child.kill('SIGKILL'), readyDeadlineMs);
  child.kill(plan.stopSignal);
  await waitForEnd(child);
  clearTimeout(timer);
  if (child.exitCode !== 0) throw notReady(plan, 'did not shut down cleanly');
}

/** Gives the files in the data folder to the user that runs the server. */
export function handOverData({ account, dataDir }: ServerPlan): void {
  if (account === undefined || !existsSync(dataDir)) return;
  for (const name of readdirSync(dataDir, { recursive: true, encoding: 'utf8' }))
    lchownSync(join(dataDir, name), account.uid, account.gid);
}

/** Whether the child never started or has ended. */
export function hasEnded(child: ChildProcess): boolean {
  return child.pid === undefined || child.exitCode !== null || child.signalCode !== null;
}

function notReady(plan: ServerPlan, what: string, Failure = TargetError): TargetError {
  const log = existsSync(plan.logFile) ? readFileSync(plan.logFile) : Buffer.alloc(0);
  const message = `${plan.name} (${plan.file}) ${what}`;
  if (/address already in use|EADDRINUSE|BindException/i.test(log.toString('latin1'))) {
    return new PortTaken(message, { code: 'lab-port-taken', definite: true });
  }
  const tail = bytesToText(log).split('\\n').slice(-13).join('\n').trim();
  return new Failure(message, {
    code: 'lab-not-ready',
    hint: tail === '' ? 'its log is empty' : `the end of its log:\n${tail}`,
    definite: true,
  });
}
