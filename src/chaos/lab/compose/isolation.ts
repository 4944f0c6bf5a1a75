/** Refuses what would let a copy reach the user's own containers, files or servers. */
import { existsSync, lstatSync, realpathSync } from 'node:fs';
import { BlockList, isIPv4 } from 'node:net';
import { join } from 'node:path';
import { UsageError } from '../../../base/domain/errors.ts';
import { isLoopback } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import type { ComposeCandidate } from './candidates.ts';
import {
  resourceKinds,
  resourcesOf,
  serviceAt,
  type ComposeModel,
  type ComposeProject,
  type ComposeResource,
  type ComposeService,
} from './model.ts';
import { entriesOf } from './settings.ts';
import { packageFile } from '../../../base/platform/package-files.ts';

/** The problem completes a sentence about a service. */
type Obstacle = readonly [problem: string, remedy: string];

const maxCopiedBytes = 64 * 1024 ** 2;
const blockBytes = 4096;

/** @throws {UsageError} `compose-not-isolated`, with every obstacle */
export function requireIsolated(
  { model, files }: ComposeProject,
  services: readonly string[],
  candidates: readonly ComposeCandidate[],
): void {
  const servicesByLine = new Map<string, Set<string>>();
  for (const name of services) {
    const service = model.services[name] ?? {};
    const own = candidates.filter((one) => one.service === name);
    for (const [problem, remedy] of [
      ...sharedResources(service, model),
      ...sharedNamespaces(service),
      ...hostFiles(service),
      ...addresses(service, own, model),
    ]) {
      const line = stringToText(`${problem}; ${remedy}`);
      servicesByLine.set(line, (servicesByLine.get(line) ?? new Set<string>()).add(name));
    }
  }
  if (servicesByLine.size === 0) return;
  throw new UsageError(`cannot run a private copy of ${files.join(', ')}; nothing was started`, {
    code: 'compose-not-isolated',
    hint: [
      ...[...servicesByLine].map(([line, names]) => `${[...names].join(', ')}: ${line}`),
      `To keep your file as it is, put the changes in a second one, and repeat --compose (${packageFile('docs/reference/compose.md')}).`,
    ].join('\n'),
  });
}

function* sharedResources(service: ComposeService, model: ComposeModel): Iterable<Obstacle> {
  for (const kind of resourceKinds) {
    for (const name of resourcesOf(service, kind)) {
      const why = whyShared(model[kind]?.[name] ?? {});
      if (why !== undefined)
        yield [
          `the ${kind.slice(0, -1)} "${name}" ${why}`,
          `under the top-level \`${kind}\`, write \`${name}: !override {}\``,
        ];
    }
  }
}

export function whyShared({
  external,
  driver = 'local',
  driver_opts: options = {},
}: ComposeResource): string | undefined {
  if (external !== undefined && external !== false) return 'is external';
  if (!['local', 'bridge'].includes(driver)) return `has the driver ${driver}`;
  return 'device' in options && options['type'] !== 'tmpfs'
    ? 'is stored outside the engine'
    : undefined;
}

function* sharedNamespaces(service: ComposeService): Iterable<Obstacle> {
  const { network_mode: mode = 'bridge' } = service;
  if (!['bridge', 'default', 'none'].includes(mode))
    yield [
      `\`network_mode: ${mode}\` shares another network's ports`,
      'remove it, and address the servers by their service names',
    ];
  for (const key of ['pid', 'ipc', 'volumes_from']) {
    if (
      [service[key]]
        .flat()
        .some((value) => typeof value === 'string' && /^(?:host$|container:)/.test(value))
    )
      yield [
        `\`${key}\` names the host or another container`,
        `under the service, write \`${key}: !reset null\``,
      ];
  }
  for (const key of ['external_links', 'devices', 'provider', 'use_api_socket'].filter(
    (one) => one in service,
  ))
    yield [
      `\`${key}\` reaches outside the project`,
      `under the service, write \`${key}: !reset null\``,
    ];
}

function* hostFiles(service: ComposeService): Iterable<Obstacle> {
  for (const mount of service.volumes ?? []) {
    const { type, source = '', target, read_only: isReadOnly = false } = mount;
    if (type !== 'bind') continue;
    const path = existsSync(source) ? realpathSync(source) : undefined;
    if (source.endsWith('.sock')) yield [`${target} is a socket of the host`, 'remove that mount'];
    else if (!isReadOnly && path !== undefined && !isSmall(path))
      yield [
        `${target} is a writable folder of the host, and too large to copy`,
        'add `:ro` to that mount',
      ];
  }
}

function isSmall(root: string): boolean {
  const paths = [root];
  let bytes = 0;
  for (const path of paths) {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    bytes += Math.max(blockBytes, stats?.size ?? 0);
    if (bytes > maxCopiedBytes) return false;
    if (stats?.isDirectory() === true)
      for (const name of entriesOf(path)) paths.push(join(path, name));
  }
  return true;
}

/** Through the host's address, the sentinels of a copy would join the user's own, and fail over their primary. */
function* addresses(
  service: ComposeService,
  candidates: readonly ComposeCandidate[],
  model: ComposeModel,
): Iterable<Obstacle> {
  const extraHosts = new Map(
    (service.extra_hosts ?? []).map((line) => [
      line.replace(/[=:].*/, ''),
      line.replace(/^.*?[=:]/, ''),
    ]),
  );
  for (const { hints } of candidates) {
    if (hints.isTlsOnly === true)
      yield [
        'it accepts only TLS, which --compose does not support',
        'switch TLS off, or use a context',
      ];
    for (const peer of hints.peers.filter((host) => isOutside(extraHosts.get(host) ?? host, model)))
      yield [
        `it addresses ${peer}, which is outside the copy`,
        'use the name of a service, or an address in a subnet of the file',
      ];
  }
}

/** An unknown name without a dot is usually a placeholder that a script replaces. */
function isOutside(host: string, model: ComposeModel): boolean {
  if (isLoopback({ host }) || host === '0.0.0.0' || serviceAt(model, host) !== undefined)
    return false;
  if (!isIPv4(host)) return host.includes('.') || host === 'host-gateway';
  const subnets = new BlockList();
  for (const { subnet = '' } of Object.values(model.networks ?? {}).flatMap(
    ({ ipam }) => ipam?.config ?? [],
  )) {
    const [address = '', bits] = subnet.split('/');
    if (isIPv4(address)) subnets.addSubnet(address, Number(bits));
  }
  // The first address of a subnet is the host's.
  return !subnets.check(host) || host.endsWith('.1');
}
