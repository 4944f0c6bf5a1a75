/** Runs the `docker` command line, and removes what a project has left in the engine. */
import { spawn } from 'node:child_process';
import { z } from 'zod';
import type { Environment } from '../../../base/domain/env.ts';
import { Interrupted, systemReason, TargetError, UndoFailed } from '../../../base/domain/errors.ts';
import { redactSecrets } from '../../../base/domain/redact.ts';
import { isLoopback } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { killChildGroup } from '../../../base/platform/processes/process-evidence.ts';
import { untilTrue } from '../../../base/platform/until-true.ts';
import { rm } from 'node:fs/promises';

export interface DockerOptions {
  readonly env: Environment;
  readonly cwd?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly input?: string | undefined;
  readonly timeoutMs?: number;
  readonly onSpawn?: (pid: number) => void;
  readonly onOutput?: (text: string) => void;
}

export interface DockerResult {
  readonly ok: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

/** What another process needs to find the containers of a copy. */
export const projectShape = z.object({
  name: z.string().regex(/^fencepost-[\w-]+$/),
  /** The variables that select the engine. */
  engine: z.record(z.string(), z.string()),
  builtImages: z.array(z.string()),
  /** The copies of the user's files, each with an image that mounts it. */
  copies: z.record(z.string(), z.string()),
});
export type EngineProject = z.infer<typeof projectShape>;

const commandTimeoutMs = 120_000;
const removalTimeoutMs = 30_000;

/** It has its own process group, so that Ctrl-C does not interrupt a cleanup. @throws {Interrupted} */
export async function docker(
  args: readonly string[],
  options: DockerOptions,
): Promise<DockerResult> {
  const { env, cwd, signal, timeoutMs = commandTimeoutMs } = options;
  const requireRunning = (): void => {
    if (signal?.aborted === true) throw new Interrupted();
  };
  requireRunning();
  const child = spawn('docker', args, {
    env,
    cwd,
    detached: true,
  });
  // If it exits without reading, its exit code says why.
  child.stdin.on('error', () => undefined).end(options.input);
  if (child.pid !== undefined) options.onSpawn?.(child.pid);
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text: string) => {
      output[name] += text;
      options.onOutput?.(text);
    });
  }
  const stop = (): void => {
    output.stderr += `\ndocker ${args[0] ?? ''} did not finish in time`;
    killChildGroup(child.pid);
  };
  const timer = setTimeout(stop, timeoutMs);
  signal?.addEventListener('abort', stop);
  child.once('error', (error) => (output.stderr = `cannot run docker: ${systemReason(error)}`));
  const code = await new Promise((resolve) => child.once('close', resolve));
  clearTimeout(timer);
  signal?.removeEventListener('abort', stop);
  requireRunning();
  return { ok: code === 0, ...output };
}

/** The end of a program's output, for a message. */
export function lastLines(output: string, count = 1): string {
  return output
    .split(/[\r\n]+/)
    .filter((line) => line.trim() !== '')
    .slice(-count)
    .map((line) => stringToText(redactSecrets(line.trim()).slice(0, 400)))
    .join('\n');
}

export function noEngine(reason: string): TargetError {
  return new TargetError(`--compose requires a container engine on this machine: ${reason}`, {
    code: 'no-engine',
    hint: 'check that `docker compose version` and `docker ps` work, or use --lab, which needs no containers',
    definite: true,
  });
}

/** @returns the variables that select the engine @throws {TargetError} `no-engine` */
export async function requireEngine(options: DockerOptions): Promise<EngineProject['engine']> {
  const format = ['--format', '{{.Endpoints.docker.Host}}'];
  const context = await docker(['context', 'inspect', ...format], options);
  const address = context.ok ? context.stdout.trim() : (options.env['DOCKER_HOST'] ?? '');
  const host = URL.canParse(address) ? new URL(address).hostname : '';
  if (host !== '' && !isLoopback({ host }))
    throw noEngine(`the current one is on ${host}, where ports on 127.0.0.1 cannot be reached`);
  const { ok, stderr } = await docker(['ps', '--quiet', '--last', '1'], options);
  if (!ok) throw noEngine(lastLines(stderr));
  return address === '' ? {} : { DOCKER_HOST: address, DOCKER_CONTEXT: '' };
}

/** Everything that has it is removed with the project. */
export function projectLabel({ name }: EngineProject): string {
  return `com.docker.compose.project=${name}`;
}

/** @param command such as `volume ls` @returns the IDs, or why the engine did not list them */
export async function listOwn(
  project: EngineProject,
  command: readonly string[],
): Promise<readonly string[] | string> {
  const filter = `label=${projectLabel(project)}`;
  const { ok, stdout, stderr } = await inEngine(project, [
    ...command,
    '--quiet',
    '--filter',
    filter,
  ]);
  return ok ? stdout.split('\n').filter(Boolean) : stderr;
}

/**
 * Needs no file, and also removes a paused container. It ends only when the engine lists nothing,
 * because a request of a killed `docker compose up` can still complete.
 * @throws {UndoFailed} `compose-not-removed`
 */
export async function removeProject(project: EngineProject, recordFile: string): Promise<void> {
  let failure = '';
  const isEmpty = async (): Promise<boolean> => {
    let count = 0;
    for (const [list, remove] of [
      [
        ['ps', '--all'],
        ['rm', '--force', '--volumes'],
      ],
      [
        ['network', 'ls'],
        ['network', 'rm'],
      ],
      [
        ['volume', 'ls'],
        ['volume', 'rm'],
      ],
    ] as const) {
      const ids = await listOwn(project, list);
      if (typeof ids === 'string') throw notRemoved(project, ids, recordFile);
      count += ids.length;
      if (ids.length > 0) failure += (await inEngine(project, [...remove, ...ids])).stderr;
    }
    return count === 0;
  };
  if (!(await isEmpty()) && !(await untilTrue(isEmpty, removalTimeoutMs, undefined, 500)))
    throw notRemoved(project, failure, recordFile);
  for (const path of Object.keys(project.copies)) await removeCopy(project, path);
  // This fails for an image that was never built.
  if (project.builtImages.length > 0) await inEngine(project, ['rmi', ...project.builtImages]);
}

/** A server may have taken over the files, and then only a container can give them back. @throws {UndoFailed} */
export async function removeCopy(project: EngineProject, path: string): Promise<void> {
  const remove = (): Promise<string | undefined> =>
    rm(path, { recursive: true, force: true }).then(() => undefined, systemReason);
  if ((await remove()) === undefined) return;
  const asRoot = ['run', '--rm', '--user', '0', '--network', 'none', '--volume', `${path}:/copy`];
  await inEngine(project, [
    ...asRoot,
    '--entrypoint',
    'chmod',
    project.copies[path] ?? '',
    '-R',
    'a+rwX',
    '/copy',
  ]);
  const failure = await remove();
  if (failure !== undefined)
    throw new UndoFailed(`cannot remove ${path}: ${failure}`, {
      code: 'compose-not-removed',
      hint: 'remove it as root',
    });
}

function inEngine({ engine }: EngineProject, args: readonly string[]): Promise<DockerResult> {
  return docker(args, { env: { ...process.env, ...engine } });
}

function notRemoved({ name }: EngineProject, output: string, recordFile: string): UndoFailed {
  return new UndoFailed(`cannot remove the Compose project ${name}: ${lastLines(output)}`, {
    code: 'compose-not-removed',
    hint: `start the container engine, and run \`fencepost heal\`; if that engine no longer exists, delete ${recordFile}`,
  });
}
