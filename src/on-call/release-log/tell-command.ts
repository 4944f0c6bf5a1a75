/** Runs an operator's command with one line on stdin. Only exit code 0 means success. */
import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { killChildGroup } from '../../base/platform/processes/process-evidence.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { bytesToText, type Text } from '../../base/domain/text.ts';
import { timeoutSignal } from '../../base/domain/waiting.ts';

type Child = ChildProcessByStdio<Writable, Readable, Readable>;

const maxOutput = 4_096;

/**
 * Runs the command with `sh -c`. Kills it and its children on abort or timeout. Its output is used
 * only in the failure message and never reaches stdout.
 * @returns the failure reason, or undefined on success
 */
export async function tellCommand(
  command: string,
  line: string,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const child: Child = spawn('sh', ['-c', command], {
    stdio: ['pipe', 'pipe', 'pipe'],
    // Use a new process group, so that children can be killed too.
    detached: true,
  });
  const printed = lastWords(child);
  const ending = endOf(child);
  const deadline = timeoutSignal(timeoutMs);
  const stop = AbortSignal.any([signal, deadline]);
  const kill = (): void => {
    killChildGroup(child.pid);
    // A daemon that left the group could keep the pipes open forever.
    child.stdout.destroy();
    child.stderr.destroy();
  };
  stop.addEventListener('abort', kill, { once: true });
  // A command may close stdin without reading it. Only its exit code matters.
  child.stdin.on('error', () => undefined);
  child.stdin.end(`${line}\n`);
  const how = await ending;
  stop.removeEventListener('abort', kill);
  if (how === undefined) return undefined;
  const why = deadline.aborted ? `no answer within ${formatDuration(timeoutMs)}` : how;
  const said = printed();
  return said === '' ? why : `${why}: ${said}`;
}

/** Resolves to the failure reason, or undefined for exit code 0. */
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

/** Tracks the last line printed on either stream, escaped. */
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
