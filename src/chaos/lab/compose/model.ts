/** Reads a Compose project through `docker compose config`. Keys that are not named here pass through. */
import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { z } from 'zod';
import { UsageError } from '../../../base/domain/errors.ts';
import { parseJson } from '../../../base/domain/json.ts';
import { docker, lastLines, noEngine, type DockerOptions, type DockerResult } from './engine.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';

const text = z.string().optional();
const words = z.array(z.string()).nullish();
const byName = <T extends z.ZodType>(value: T): z.ZodOptional<z.ZodRecord<z.ZodString, T>> =>
  z.record(z.string(), value).optional();
const fileUses = z.array(z.looseObject({ source: z.string(), target: text })).optional();

const mountShape = z.looseObject({
  type: z.string(),
  source: text,
  target: z.string(),
  read_only: z.boolean().optional(),
});

const serviceShape = z.looseObject({
  image: text,
  build: z
    .looseObject({ context: z.string(), dockerfile: text, dockerfile_inline: text })
    .optional(),
  entrypoint: words,
  command: words,
  environment: byName(z.string().nullable()),
  env_file: z
    .array(z.looseObject({ path: z.string(), required: z.boolean().optional() }))
    .optional()
    .catch(undefined),
  healthcheck: z.looseObject({ test: words }).optional(),
  container_name: text,
  hostname: text,
  profiles: words,
  scale: z.number().optional(),
  deploy: z.looseObject({ replicas: z.number().optional() }).optional(),
  depends_on: byName(z.looseObject({ condition: z.string() })),
  links: words,
  extra_hosts: words,
  network_mode: text,
  networks: byName(z.looseObject({ aliases: words, ipv4_address: text }).nullable()),
  ports: z
    .array(z.object({ target: z.number(), published: z.coerce.string().optional() }))
    .optional(),
  expose: words,
  volumes: z.array(mountShape).optional(),
  volumes_from: words,
  secrets: fileUses,
  configs: fileUses,
});

/** A network, a volume, a secret or a config. */
const resourceShape = z.looseObject({
  external: z.unknown().optional(),
  driver: text,
  driver_opts: byName(z.string()),
  ipam: z.looseObject({ config: z.array(z.looseObject({ subnet: text })).optional() }).optional(),
  file: text,
  content: text,
  environment: text,
});

const modelShape = z.object({
  name: z.string(),
  services: z.record(z.string(), serviceShape).default({}),
  networks: byName(resourceShape),
  volumes: byName(resourceShape),
  secrets: byName(resourceShape),
  configs: byName(resourceShape),
});

export type ComposeModel = z.infer<typeof modelShape>;
export type ComposeService = z.infer<typeof serviceShape>;
export type ComposeMount = z.infer<typeof mountShape>;
export type ComposeResource = z.infer<typeof resourceShape>;

export interface ComposeProject {
  /** As the user wrote them. */
  readonly files: readonly string[];
  /** The services that the user named. */
  readonly named: readonly string[];
  /** Those that secrets and configs take their content from. They may come from `.env`. */
  readonly variables: Readonly<Record<string, string>>;
  /** With the services of every profile. */
  readonly model: ComposeModel;
  /** The services that `docker compose up` would start. */
  readonly active: readonly string[];
  /** A required `env_file` that does not exist, by service. */
  readonly missingEnvFiles?: ReadonlyMap<string, string> | undefined;
}

export const resourceKinds = ['networks', 'volumes', 'secrets', 'configs'] as const;

/** @param values each `FILE` or `FILE:SERVICE,…` @throws {UsageError | TargetError} */
export async function readProject(
  values: readonly string[],
  options: DockerOptions,
): Promise<ComposeProject> {
  const parts = values.map(splitValue);
  const files = parts.map(({ file }) => file);
  // In a folder, Compose finds the file and its override file itself.
  const cwd = files.length === 1 ? files.find((one) => statSync(one).isDirectory()) : undefined;
  const flags = cwd === undefined ? files.flatMap((file) => ['--file', file]) : [];
  const folder = resolve(cwd ?? dirname(files[0] ?? ''));
  const { active, all, missingEnvFiles } = await readConfig(flags, folder, { ...options, cwd });
  const model = parseModel(active.stdout);
  if (model === undefined) {
    const { ok, stderr } = await docker(['compose', 'version'], options);
    if (!ok) throw noEngine(lastLines(stderr.split('\n')[0] ?? ''));
    const reason = active.ok
      ? 'its output has an unknown form; update Compose'
      : lastLines(active.stderr);
    throw badFile(
      `docker compose cannot read ${files.join(', ')}: ${reason}`,
      `check it with: ${['docker', 'compose', ...flags, 'config'].map(shellQuote).join(' ')}`,
    );
  }
  const full = parseModel(all.stdout) ?? model;
  const fromVariables = [full.secrets, full.configs]
    .flatMap((one) => Object.values(one ?? {}))
    .flatMap(({ environment }) => environment ?? []);
  const lines =
    fromVariables.length === 0
      ? ''
      : (await docker(['compose', ...flags, 'config', '--environment'], { ...options, cwd }))
          .stdout;
  const variables = [...lines.matchAll(/^(\w+)=(.*)/gm)].map(
    ([, name = '', value = '']) => [name, value] as const,
  );
  return {
    variables: Object.fromEntries(variables.filter(([name]) => fromVariables.includes(name))),
    files,
    named: parts.flatMap(({ services }) => services),
    model: full,
    active: Object.keys(model.services),
    missingEnvFiles,
  };
}

const everyProfile = ['--profile', '*'];

interface ConfigOutputs extends Pick<ComposeProject, 'missingEnvFiles'> {
  readonly active: DockerResult;
  readonly all: DockerResult;
}

/** Compose refuses the whole project for one missing `env_file`, so it is then read again with those optional. */
async function readConfig(
  flags: readonly string[],
  folder: string,
  options: DockerOptions,
): Promise<ConfigOutputs> {
  const print = ['config', '--format', 'json'];
  const read = async (source: readonly string[], input?: string): Promise<ConfigOutputs> => {
    const [active, all] = await Promise.all([
      docker(['compose', ...source, ...print], { ...options, input }),
      docker(['compose', ...source, ...everyProfile, ...print], { ...options, input }),
    ]);
    return { active, all };
  };
  const first = await read(flags);
  if (first.all.ok) return first;
  const unresolved = ['compose', ...flags, ...everyProfile, ...print, '--no-env-resolution'];
  const model = parseModel((await docker(unresolved, options)).stdout);
  if (model === undefined) return first;
  const missingEnvFiles = new Map<string, string>();
  for (const [name, { env_file: files = [] }] of Object.entries(model.services)) {
    for (const file of files.filter(
      ({ path, required }) => required !== false && !existsSync(path),
    )) {
      missingEnvFiles.set(name, file.path);
      file.required = false;
    }
  }
  if (missingEnvFiles.size === 0) return first;
  const second = await read(['--project-directory', folder, '--file', '-'], modelText(model));
  return { ...second, missingEnvFiles };
}

/** @throws {UsageError} if one of the services would start without its settings */
export function requireEnvFiles(
  { missingEnvFiles }: ComposeProject,
  services: readonly string[],
): void {
  for (const [name, path] of missingEnvFiles ?? []) {
    if (services.includes(name))
      throw badFile(
        `the env_file "${path}" of service ${name} does not exist`,
        'create it, as you would for `docker compose up`',
      );
  }
}

/** Compose prints each `$` twice, so that it can read its output again. */
export function parseModel(json: string): ComposeModel | undefined {
  return modelShape.safeParse(parseJson(json.replaceAll('$$', () => '$'))).data;
}

export function modelText(model: object): string {
  return JSON.stringify(model).replaceAll('$', () => '$$');
}

function splitValue(value: string): { file: string; services: readonly string[] } {
  const [, file = value, list = ''] = existsSync(value)
    ? []
    : (/^(.+):([^:/]*)$/.exec(value) ?? []);
  if (!existsSync(file))
    throw badFile(
      `--compose: there is no file "${file}"`,
      'write --compose FILE, or --compose FILE:SERVICE,SERVICE',
    );
  return { file, services: list.split(/[,\s]+/).filter(Boolean) };
}

function badFile(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'bad-compose-file', hint });
}

export function replicasOf({ deploy, scale }: ComposeService): number {
  return deploy?.replicas ?? scale ?? 1;
}

export function resourcesOf(
  service: ComposeService,
  kind: (typeof resourceKinds)[number],
): readonly string[] {
  if (kind === 'networks') return Object.keys(service.networks ?? {});
  const uses =
    kind === 'volumes' ? service.volumes?.filter(({ type }) => type === 'volume') : service[kind];
  return uses?.flatMap(({ source }) => source ?? []) ?? [];
}

/** The names by which the other services of the user's project reach one container of a service. */
export function hostNamesOf(model: ComposeModel, name: string, replica = 1): readonly string[] {
  const { container_name: container, hostname, networks = {} } = model.services[name] ?? {};
  const links = Object.values(model.services).flatMap((one) => one.links ?? []);
  const names = [
    name,
    container ?? `${model.name}-${name}-${replica}`,
    hostname ?? [],
    links.filter((link) => link.startsWith(`${name}:`)).map((link) => link.slice(name.length + 1)),
    Object.values(networks).flatMap((network) => network?.aliases ?? []),
  ];
  return [...new Set(names.flat())];
}

export function serviceAt(model: ComposeModel, host: string): string | undefined {
  return Object.entries(model.services).find(
    ([name, { networks = {} }]) =>
      hostNamesOf(model, name).includes(host) ||
      Object.values(networks).some((network) => network?.ipv4_address === host),
  )?.[0];
}
