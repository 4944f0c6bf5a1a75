/** Rewrites the user's project into one that shares no name, port, volume or writable file with it. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  hostNamesOf,
  replicasOf,
  resourceKinds,
  resourcesOf,
  type ComposeModel,
  type ComposeMount,
  type ComposeService,
} from './model.ts';
import type { ComposePlan } from './plan.ts';

/** One container. Each replica of a service becomes a service of its own, so that it has a fixed port. */
export interface CopiedService {
  readonly name: string;
  /** Its name in the user's file, and its definition there. */
  readonly service: string;
  readonly original: ComposeService;
  readonly container: string;
  readonly hostNames: readonly string[];
  /** The ports on 127.0.0.1, by the port in the container. */
  readonly ports: ReadonlyMap<number, number>;
  readonly image: string;
  readonly build: ComposeService['build'];
  /** The copies of the host's files that it may write, by the path of the original. */
  readonly copies: ReadonlyMap<string, string>;
}

export interface CopyPlace {
  readonly projectName: string;
  readonly folder: string;
  reservePort(): Promise<number>;
}

/** Labels and log drivers would announce the copy to the user's proxies and collectors. */
const droppedKeys = [
  'profiles',
  'scale',
  'links',
  'labels',
  'label_file',
  'logging',
  'develop',
  'pull_policy',
  'env_file',
  'network_mode',
];

export async function copyServices(
  plan: ComposePlan,
  place: CopyPlace,
): Promise<readonly CopiedService[]> {
  const { model } = plan.project;
  const copied: CopiedService[] = [];
  for (const service of plan.services) {
    const original = model.services[service] ?? {};
    const count = replicasOf(original);
    const asked = plan.candidates.filter((one) => one.service === service && one.sign !== 'job');
    for (let replica = 1; replica <= count; replica += 1) {
      let name = count === 1 ? service : `${service}-${replica}`;
      while (count > 1 && name in model.services) name += '-copy';
      const ports = new Map<number, number>();
      for (const port of new Set(asked.flatMap(({ hints }) => hints.ports)))
        ports.set(port, await place.reservePort());
      const container = `${place.projectName}-${name}`;
      const hostNames = hostNamesOf(model, service, replica);
      copied.push({
        name,
        service,
        original,
        container,
        hostNames,
        ports,
        ...imageOf(original, model, container),
        copies: copiesOf(original, place),
      });
    }
  }
  return copied;
}

/** A build gets a tag of our own, because it would replace the user's image. */
function imageOf(
  service: ComposeService,
  { services }: ComposeModel,
  container: string,
): Pick<CopiedService, 'image' | 'build'> {
  const { image = '' } = service;
  const build =
    service.build ?? Object.values(services).find((one) => one.build && one.image === image)?.build;
  if (build === undefined) return { image, build };
  return {
    image: container.toLowerCase(),
    build: { ...build, tags: undefined, cache_to: undefined },
  };
}

/** The engine would create a missing source in the user's folder, so that is replaced too. */
function copiesOf(
  { volumes = [] }: ComposeService,
  { folder }: CopyPlace,
): CopiedService['copies'] {
  return new Map(
    volumes
      .filter(
        ({ type, source = '', read_only: isReadOnly }) =>
          type === 'bind' && (isReadOnly !== true || !existsSync(source)),
      )
      .map(({ source = '' }) => [
        source,
        join(folder, `mount-${createHash('sha256').update(source).digest('hex').slice(0, 12)}`),
      ]),
  );
}

export function privateModel(
  plan: ComposePlan,
  copied: readonly CopiedService[],
  projectName: string,
): object {
  const { model } = plan.project;
  const resources = resourceKinds.map((kind) => {
    const used = new Set(copied.flatMap(({ original }) => resourcesOf(original, kind)));
    // An internal network publishes no port, and its options can name a bridge of the host.
    const dropped = ['name', 'labels', ...(kind === 'networks' ? ['internal', 'driver_opts'] : [])];
    return [
      kind,
      Object.fromEntries(
        [...used].map((name) => [name, without(model[kind]?.[name] ?? {}, dropped)]),
      ),
    ] as const;
  });
  return {
    name: projectName,
    services: Object.fromEntries(copied.map((one) => [one.name, definitionOf(one, plan, copied)])),
    ...Object.fromEntries(resources),
  };
}

function definitionOf(
  own: CopiedService,
  { candidates }: ComposePlan,
  all: readonly CopiedService[],
): object {
  const { original, image, build } = own;
  const { networks = { default: null }, depends_on: dependencies = {} } = original;
  const variables = candidates
    .filter(({ service }) => service === own.service)
    .flatMap((one) => Object.entries(one.variables));
  return {
    ...without(original, droppedKeys),
    image,
    build,
    container_name: own.container,
    stop_signal: 'SIGKILL',
    deploy: original.deploy && without(original.deploy, ['replicas']),
    environment: { ...original.environment, ...Object.fromEntries(variables) },
    // `Containers` checks the other conditions.
    depends_on: all.filter(({ service }) => service in dependencies).map(({ name }) => name),
    ports: [...own.ports].map(([inner, outer]) => `127.0.0.1:${outer}:${inner}`),
    volumes: original.volumes?.map((mount): ComposeMount => ({
      ...mount,
      source: own.copies.get(mount.source ?? '') ?? mount.source,
    })),
    ...(original.network_mode === 'none'
      ? { network_mode: 'none' }
      : {
          networks: Object.fromEntries(
            Object.entries(networks).map(([name, network]) => [
              name,
              { ...network, aliases: own.hostNames },
            ]),
          ),
        }),
  };
}

function without(value: object, keys: readonly string[]): object {
  return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));
}
