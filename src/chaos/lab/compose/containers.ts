/** Starts, inspects and replaces the containers of a copy. */
import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { formatDuration } from '../../../base/domain/duration.ts';
import { TargetError } from '../../../base/domain/errors.ts';
import { parseJson } from '../../../base/domain/json.ts';
import { untilTrue } from '../../../base/platform/until-true.ts';
import {
  docker,
  lastLines,
  type DockerOptions,
  type DockerResult,
  projectLabel,
  removeCopy,
  type EngineProject,
} from './engine.ts';
import { resourcesOf } from './model.ts';
import type { CopiedService } from './private-model.ts';
import { copyMount } from './copy-mount.ts';
import { quoteOutput } from '../../../base/domain/quoted-output.ts';

const networkShape = z.object({
  IPAddress: z.string(),
  IPPrefixLen: z.number().default(0),
  Gateway: z.string().default(''),
  GlobalIPv6Address: z.string().default(''),
  GlobalIPv6PrefixLen: z.number().default(0),
  IPv6Gateway: z.string().default(''),
});
const stateShape = z.object({
  Id: z.string(),
  RestartCount: z.number().default(0),
  State: z.object({ Status: z.string(), ExitCode: z.number() }),
  Config: z.object({ Healthcheck: z.object({ Test: z.array(z.string()).nullish() }).nullish() }),
  NetworkSettings: z.object({
    Networks: z.record(z.string(), networkShape).nullish(),
  }),
});
export type ContainerState = z.infer<typeof stateShape>;

export interface ContainerOptions extends DockerOptions {
  readonly project: EngineProject;
  readonly file: string;
  readonly readyWithinMs: number;
  readonly redact: (text: string) => string;
  readonly onProgress: (text: string) => void;
}

/** Why a service is not ready. The text completes a sentence about it. */
export type Unready = readonly [service: CopiedService, text: string];

const pullTimeoutMs = 3_600_000;
const pollIntervalMs = 200;
const maxRestarts = 8;
const shownLogLines = 8;

export class Containers {
  readonly all: readonly CopiedService[];
  readonly #options: ContainerOptions;

  constructor(all: readonly CopiedService[], options: ContainerOptions) {
    this.all = all;
    this.#options = options;
  }

  /** Pulls the missing images, and builds the others. @throws {TargetError} `compose-image` */
  async fetchImages(): Promise<void> {
    const { onProgress, redact } = this.#options;
    for (const { image, build, name } of new Map(
      this.all.map((one) => [one.image, one]),
    ).values()) {
      if (build === undefined && (await this.#docker(['image', 'inspect', image])).ok) continue;
      const [verb, what] = build
        ? ['build', `the image of ${name}`]
        : ['pull', `the image ${image} of ${name}`];
      const onOutput = (text: string): void => {
        onProgress(`${verb}ing ${what}  ${lastLines(redact(text))}`);
      };
      onOutput('');
      const { ok, stderr } = await this.#compose([verb, name], {
        timeoutMs: pullTimeoutMs,
        onOutput,
      });
      if (ok) continue;
      throw new TargetError(`cannot ${verb} ${what}: ${lastLines(redact(stderr))}`, {
        code: 'compose-image',
        hint: `check the name of the image and your login to its registry, with: docker compose ${verb}`,
      });
    }
  }

  /**
   * Runs the health checks of `depends_on` itself. The engine would wait a whole interval, which is 30 s
   * by default, at every start of the servers, and Podman runs no check without systemd.
   * @throws {TargetError}
   */
  async up(services: readonly CopiedService[]): Promise<void> {
    for (const [source, copy] of new Map(services.flatMap(({ copies }) => [...copies])))
      copyMount(source, copy);
    const waiting = new Set(services);
    const mustWait = (one: CopiedService): boolean =>
      this.#dependencies(one).some(
        ([other, condition]) =>
          waiting.has(other) && (condition !== 'service_started' || mustWait(other)),
      );
    while (waiting.size > 0) {
      const next = [...waiting].filter((one) => !mustWait(one));
      for (const [other, condition] of new Map(
        next
          .flatMap((one) => this.#dependencies(one))
          .filter(([, one]) => one !== 'service_started'),
      ))
        await this.untilReady(() => this.#unmet(other, condition));
      const names = next.map(({ name }) => name);
      this.#options.onProgress(`starting ${names.join(', ')}`);
      const { ok, stderr } = await this.#compose([
        'up',
        '--detach',
        '--no-deps',
        '--no-build',
        ...names,
      ]);
      if (!ok) throw notStarted(lastLines(this.#options.redact(stderr)));
      for (const one of next) waiting.delete(one);
    }
  }

  /** Also removes the volumes and copied files that no other service uses. @throws {TargetError} */
  async remove(services: readonly CopiedService[]): Promise<void> {
    const others = this.all.filter((one) => !services.includes(one));
    const own = (list: (one: CopiedService) => readonly string[]): readonly string[] =>
      [...new Set(services.flatMap(list))].filter((name) => !others.flatMap(list).includes(name));
    await this.run('rm', '--force', '--volumes', ...services.map(({ container }) => container));
    const volumes = own(({ original }) => resourcesOf(original, 'volumes'));
    if (volumes.length > 0)
      await this.run(
        'volume',
        'rm',
        '--force',
        ...volumes.map((name) => `${this.#options.project.name}_${name}`),
      );
    for (const copy of own(({ copies }) => [...copies.values()]))
      await removeCopy(this.#options.project, copy);
  }

  /** Ctrl-C does not interrupt it. @returns the output @throws {TargetError} */
  async run(...args: readonly string[]): Promise<string> {
    const { ok, stdout, stderr } = await this.#docker(args, { signal: undefined });
    if (ok) return stdout;
    throw new TargetError(
      `docker ${args[0] ?? ''} failed: ${lastLines(this.#options.redact(stderr))}`,
      {
        code: 'compose-not-started',
        hint: 'check that the container engine is running',
      },
    );
  }

  /** Runs a short-lived container that may change the network it is given. Ctrl-C does not interrupt it. */
  async runBusyBox(image: string, network: string, args: readonly string[]): Promise<DockerResult> {
    const { project } = this.#options;
    const name = `${project.name}-helper-${randomUUID()}`;
    const options = [
      ['--name', name],
      ['--label', projectLabel(project)],
      ['--network', network],
      ['--user', '0'],
      ['--cap-add', 'NET_ADMIN'],
      ['--entrypoint', '/bin/busybox'],
    ].flat();
    // With `--rm`, Podman 4 reports exit code 0 for a failure, and keeps a container that did not start.
    const result = await this.#docker(['run', ...options, '--', image, ...args], {
      signal: undefined,
    });
    await this.#docker(['rm', '--force', '--volumes', name], { signal: undefined });
    return result;
  }

  async inspect(services = this.all): Promise<ReadonlyMap<CopiedService, ContainerState>> {
    const json = await this.run(
      'container',
      'inspect',
      ...services.map(({ container }) => container),
    );
    const states = z.array(z.unknown()).parse(parseJson(json));
    return new Map(services.map((one, at) => [one, stateShape.parse(states[at])]));
  }

  /** Without passwords. */
  async log({ container }: CopiedService): Promise<string> {
    const { stdout, stderr } = await this.#docker(['logs', '--tail', '2000', container], {
      signal: undefined,
    });
    return this.#options.redact(stdout + stderr);
  }

  /** Polls until nothing is in the way. @throws {TargetError} `compose-not-ready` */
  async untilReady(check: () => Promise<Unready | undefined>): Promise<void> {
    const { readyWithinMs, signal, onProgress } = this.#options;
    const last: { unready?: Unready | undefined } = {};
    const isReady = async (): Promise<boolean> => {
      last.unready = await check();
      if (last.unready) onProgress(`waiting for ${last.unready[0].name}, which ${last.unready[1]}`);
      return last.unready === undefined;
    };
    await untilTrue(isReady, readyWithinMs, signal, pollIntervalMs);
    if (last.unready === undefined) return;
    const [service, text] = last.unready;
    throw await this.notReady(
      [service, `is not ready after ${formatDuration(readyWithinMs)}: it ${text}`],
      'If it needs more time, raise --compose-timeout. If it is no server, name the others: --compose FILE:SERVICE,…',
    );
  }

  /** @throws {TargetError} `compose-not-ready` if the container has failed for good */
  async hasFinished(
    service: CopiedService,
    { State: state, RestartCount: restarts }: ContainerState,
  ): Promise<boolean> {
    const hasExited = ['exited', 'stopped', 'dead'].includes(state.Status);
    if (hasExited && state.ExitCode === 0) return true;
    if (restarts >= maxRestarts)
      throw await this.notReady([service, `has been restarted ${restarts} times`]);
    if (hasExited && (service.original['restart'] ?? 'no') === 'no')
      throw await this.notReady([service, `exited with code ${state.ExitCode}`]);
    return false;
  }

  async notReady(
    [service, text]: Unready,
    remedy = 'Check that it starts with: docker compose up',
  ): Promise<TargetError> {
    const log = lastLines(await this.log(service), shownLogLines).replaceAll(/^/gm, '  ');
    return new TargetError(`service ${service.name} ${text}`, {
      code: 'compose-not-ready',
      hint: `${remedy}\n${log.trim() === '' ? 'Its log is empty.' : `Its log ends with:\n${quoteOutput(log)}`}`,
    });
  }

  #dependencies({
    original,
  }: CopiedService): readonly (readonly [CopiedService, condition: string])[] {
    return Object.entries(original.depends_on ?? {}).flatMap(([name, { condition }]) =>
      this.all.filter(({ service }) => service === name).map((one) => [one, condition] as const),
    );
  }

  async #unmet(service: CopiedService, condition: string): Promise<Unready | undefined> {
    for (const state of (await this.inspect([service])).values()) {
      const hasFinished = await this.hasFinished(service, state);
      if (condition !== 'service_healthy')
        return hasFinished ? undefined : [service, 'has not finished'];
      const [form, ...words] =
        service.original.healthcheck?.test ?? state.Config.Healthcheck?.Test ?? [];
      if (words.length === 0)
        throw await this.notReady([
          service,
          'has no health check, but another service waits for one',
        ]);
      const command = form === 'CMD-SHELL' ? ['/bin/sh', '-c', words.join(' ')] : words;
      if ((await this.#docker(['exec', service.container, ...command])).ok) return undefined;
    }
    return [service, 'fails its health check'];
  }

  #compose(args: readonly string[], more?: Partial<DockerOptions>): Promise<DockerResult> {
    const { project, file } = this.#options;
    return this.#docker(['compose', '--project-name', project.name, '--file', file, ...args], {
      ...this.#options,
      ...more,
    });
  }

  #docker(args: readonly string[], more?: Partial<DockerOptions>): Promise<DockerResult> {
    const { env, signal } = this.#options;
    return docker(args, { env, signal, ...more });
  }
}

function notStarted(reason: string): TargetError {
  if (!/pool overlaps|networks have overlapping|subnet .* already used/i.test(reason)) {
    const hint = 'check that the servers start with: docker compose up';
    return new TargetError(`cannot start the copy: ${reason}`, {
      code: 'compose-not-started',
      hint,
    });
  }
  return new TargetError(`the file's fixed subnet is already in use: ${reason}`, {
    code: 'compose-subnet-in-use',
    hint: 'stop the project that uses it (see `docker network ls` and `fencepost lab status`), or address the servers by their service names',
  });
}
