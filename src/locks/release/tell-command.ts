/** Commands of the operator's own that are told something: one line on stdin, exit code 0 is their only yes. */
import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { formatDuration } from '../../domain/duration.ts';
import { bytesToText, type Text } from '../../domain/text.ts';
import { timeoutSignal } from '../../domain/waiting.ts';

type Child = ChildProcessByStdio<Writable, Readable, Readable>;

const maxOutput = 4_096;

/**
 * Runs the command by `sh -c` and waits for it; at the signal or the deadline it is ended with its
 * children. What it prints is kept for the reason of a failure only: stdout is ours.
 * @returns why it did not take the line; undefined: it did
 */
export async function tellCommand(
  command: string,
  line: string,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const child: Child = spawn('sh', ['-c', command], {
    stdio: ['pipe', 'pipe', 'pipe'],
    // A group of its own, to be ended as a whole.
    detached: true,
  });
  const printed = lastWords(child);
  const ending = endOf(child);
  const deadline = timeoutSignal(timeoutMs);
  const stop = AbortSignal.any([signal, deadline]);
  const kill = (): void => {
    killGroup(child);
    // A daemon that left the group may hold the other ends for ever.
    child.stdout.destroy();
    child.stderr.destroy();
  };
  stop.addEventListener('abort', kill, { once: true });
  // A command that does not read its input closes the pipe; its exit code says what that means.
  child.stdin.on('error', () => undefined);
  child.stdin.end(`${line}\n`);
  const how = await ending;
  stop.removeEventListener('abort', kill);
  if (how === undefined) return undefined;
  const why = deadline.aborted ? `no answer within ${formatDuration(timeoutMs)}` : how;
  const said = printed();
  return said === '' ? why : `${why}: ${said}`;
}

/** How it failed; undefined: it exited with 0. */
function endOf(child: Child): Promise<string | undefined> {
  return new Promise((resolve) => {
    child.once('error', (error) => {
      resolve(`the command cannot be started: ${error.message}`);
    });
    child.once('close', (code, ended) => {
      if (code === 0) resolve(undefined);
      else
        resolve(
          code === null ? `the command was terminated by ${ended ?? '?'}` : `exit code ${code}`,
        );
    });
  });
}

/** The last line that it printed on either stream, escaped. */
function lastWords({ stdout, stderr }: Child): () => Text {
  let kept = Buffer.alloc(0);
  for (const stream of [stdout, stderr]) {
    stream.on('data', (chunk: Buffer) => {
      kept = Buffer.concat([kept, chunk]).subarray(-maxOutput);
    });
  }
  return () => {
    const lines = kept.toString('latin1').split('\n');
    const last = lines.findLast((line) => line.trim() !== '') ?? '';
    return bytesToText(Buffer.from(last.trim().slice(0, 200), 'latin1'));
  };
}

function killGroup({ pid }: Child): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // It has just ended by itself: that is what was wanted.
  }
}
