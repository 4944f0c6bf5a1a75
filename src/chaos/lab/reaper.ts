/** Keeps a program running that removes the labs of this process after it exits. */
import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { existsSync } from 'node:fs';
import { Socket } from 'node:net';
import { basename, dirname } from 'node:path';
import type { Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { InternalError } from '../../base/domain/errors.ts';
import { builtModule } from '../../base/platform/built-module.ts';
import type { ProcessIdentity } from '../../base/platform/processes/process-evidence.ts';
import { hasEnded } from './server-process.ts';

type ReaperProcess = ChildProcessByStdio<Writable, null, null>;

interface Reaper {
  child: ReaperProcess;
  /** The file names of the records of its labs. */
  readonly names: Set<string>;
}

/** By the folder of the records. A test starts dozens of labs, so they share a reaper. */
const reapers = new Map<string, Reaper>();

/**
 * Has the lab removed after `owner`, which is this process, exits.
 * @param file the record of the lab
 * @returns an idempotent function that withdraws the request
 */
export function reapAfterExit(file: string, owner: ProcessIdentity): () => void {
  const [folder, name] = [dirname(file), basename(file)];
  const reaper = reapers.get(folder) ?? { child: startReaper(folder, owner), names: new Set() };
  if (hasEnded(reaper.child)) reaper.child = startReaper(folder, owner);
  reapers.set(folder, reaper);
  const sendNames = (): void => {
    reaper.child.stdin.write(`${[...reaper.names].join(' ')}\n`);
  };
  reaper.names.add(name);
  sendNames();
  return () => {
    if (!reaper.names.delete(name)) return;
    sendNames();
    if (reaper.names.size > 0) return;
    reapers.delete(folder);
    reaper.child.kill();
  };
}

/** Its stdin is a pipe that the OS closes on any kind of exit of this process. */
function startReaper(folder: string, owner: ProcessIdentity): ReaperProcess {
  const script = fileURLToPath(builtModule('chaos/lab/reaper-main.js'));
  if (!existsSync(script)) {
    throw new InternalError(`"${script}" is missing`, {
      code: 'not-built',
      hint: 'run: npm run build',
    });
  }
  const child = spawn(process.execPath, [script, folder, String(owner.pid), owner.startTime], {
    cwd: folder,
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  child.unref();
  // The pipe must not keep the event loop alive either.
  if (child.stdin instanceof Socket) child.stdin.unref();
  // A broken pipe means that the reaper exited. The next `lab` command cleans up instead.
  child.stdin.on('error', () => undefined);
  return child;
}
