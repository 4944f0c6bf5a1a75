/**
 * Cuts a container off from the others, with routing rules in its own network namespace. A helper
 * container that shares the namespace sets them, so the server's image needs no tools and no root user.
 * `network disconnect` cannot do this: it also removes the address, the names and the published ports.
 */
import type { Environment } from '../../../base/domain/env.ts';
import { TargetError } from '../../../base/domain/errors.ts';
import type { Containers, ContainerState } from './containers.ts';
import { lastLines } from './engine.ts';
import type { CopiedService } from './private-model.ts';

const imageVariable = 'FENCEPOST_BUSYBOX_IMAGE';
const defaultImage = 'docker.io/library/busybox:1.37';

/** The kernel applies rules in this order. Its own rule, which accepts every packet to a local address, is at 0. */
const priorities = { exceptions: 100, outgoing: 101, incoming: 102, local: 103 } as const;
const tables = { sink: 100, main: 254, local: 255 } as const;
/**
 * Outgoing packets go to a router that does not exist, because with a `blackhole` route `connect`
 * would fail at once. All three addresses are reserved for documentation or local use.
 */
const sink = { '-4': '192.0.2.254', '-6': 'fe80::dead', mac: '00:00:5e:00:53:fe' } as const;

interface Subnet {
  /** The option of `ip`. */
  readonly family: '-4' | '-6';
  readonly range: string;
  /** Connections to a published port come from it, from the container's own address, or from outside the subnet. */
  readonly gateway: string;
}

export class Partitions {
  readonly #containers: Containers;
  readonly #fallbackImage: string;
  /** The IDs of the containers that may have rules. */
  readonly #isolated = new Set<string>();
  #workingImage: string | undefined;

  constructor(containers: Containers, env: Environment) {
    this.#containers = containers;
    this.#fallbackImage = [env[imageVariable]].find(Boolean) ?? defaultImage;
  }

  /** A restart of the container also ends its isolation. @throws {TargetError} */
  async isolate(service: CopiedService): Promise<void> {
    for (const state of (await this.#containers.inspect([service])).values()) {
      const subnets = subnetsOf(state);
      if (state.State.Status !== 'running')
        throw failed(`cannot isolate ${service.name}: its container is ${state.State.Status}`);
      if (subnets.length === 0 || subnets.some(({ gateway }) => gateway === ''))
        throw failed(`cannot isolate ${service.name}: the engine reports no gateway for it`);
      const image = (this.#workingImage ??= await this.#findImage(service));
      this.#isolated.add(state.Id);
      await this.#run('isolate', service, image, isolationScript(subnets));
    }
  }

  /** Does nothing if the container is not isolated. @throws {TargetError} */
  async rejoin(service: CopiedService): Promise<void> {
    if (this.#workingImage === undefined) return;
    for (const state of (await this.#containers.inspect([service])).values()) {
      if (!this.#isolated.has(state.Id)) return;
      // Podman starts no helper beside a paused container.
      if (state.State.Status === 'paused')
        throw failed(`cannot rejoin ${service.name} while it is frozen; thaw it first`);
      if (state.State.Status === 'running')
        await this.#run('rejoin', service, this.#workingImage, rejoinScript(subnetsOf(state)));
      this.#isolated.delete(state.Id);
    }
  }

  /** An image of the copy needs no registry. The trial changes only the helper's own namespace. */
  async #findImage({ name, image: own }: CopiedService): Promise<string> {
    const images = new Set([own, ...this.#containers.all.map(({ image }) => image)]);
    const trial = shellArguments(['arp -n', 'ip rule add from 192.0.2.1 type blackhole']);
    let failure = '';
    for (const image of [...images, this.#fallbackImage]) {
      const { ok, stderr } = await this.#containers.runBusyBox(image, 'none', trial);
      if (ok) return image;
      failure = reasonIn(stderr);
    }
    throw failed(
      `cannot isolate ${name}: this requires a container with /bin/busybox and the capability NET_ADMIN. ` +
        `Pull ${this.#fallbackImage}, or set ${imageVariable} to another image. The engine reported: ${failure}`,
    );
  }

  async #run(
    action: string,
    { name, container }: CopiedService,
    image: string,
    script: readonly string[],
  ): Promise<void> {
    const { ok, stderr } = await this.#containers.runBusyBox(
      image,
      `container:${container}`,
      shellArguments(script),
    );
    if (!ok) throw failed(`cannot ${action} ${name}: ${reasonIn(stderr)}`);
  }
}

/** Whole subnets are cut off, because a peer that restarts can get another address. */
function subnetsOf({ NetworkSettings: { Networks: networks } }: ContainerState): readonly Subnet[] {
  return Object.values(networks ?? {})
    .flatMap(
      (one) =>
        [
          ['-4', one.IPAddress, one.IPPrefixLen, one.Gateway],
          ['-6', one.GlobalIPv6Address, one.GlobalIPv6PrefixLen, one.IPv6Gateway],
        ] as const,
    )
    .filter(([, address]) => address !== '')
    .map(([family, address, bits, gateway]) => ({ family, range: `${address}/${bits}`, gateway }));
}

function familiesOf(subnets: readonly Subnet[]): readonly Subnet['family'][] {
  return [...new Set(subnets.map(({ family }) => family))];
}

/** `iif lo` selects the packets that the container sends. */
function isolationScript(subnets: readonly Subnet[]): readonly string[] {
  const { exceptions, outgoing, incoming, local } = priorities;
  return [
    ...subnets.flatMap(({ family, gateway }) => [
      `route=$(ip ${family} route get ${gateway}); route=\${route#* dev }; device=\${route%% *}`,
      `ip ${family} route replace default via ${sink[family]} dev $device onlink table ${tables.sink}`,
      ...(family === '-4' ? [`arp -i $device -s ${sink[family]} ${sink.mac}`] : []),
      `add_rule ${family} ${exceptions} from ${gateway} lookup ${tables.local}`,
      `add_rule ${family} ${exceptions} to ${gateway} lookup ${tables.main}`,
    ]),
    ...familiesOf(subnets).flatMap((family) => [
      `add_rule ${family} ${exceptions} iif lo lookup ${tables.local}`,
      `add_rule ${family} ${incoming} iif lo lookup ${tables.main}`,
      `add_rule ${family} ${local} lookup ${tables.local}`,
      `delete_rules ${family} 0`,
    ]),
    ...subnets.flatMap(({ family, range }) => [
      `add_rule ${family} ${outgoing} iif lo to ${range} lookup ${tables.sink}`,
      `add_rule ${family} ${incoming} from ${range} type blackhole`,
    ]),
  ];
}

function rejoinScript(subnets: readonly Subnet[]): readonly string[] {
  return familiesOf(subnets).flatMap((family) => [
    `add_rule ${family} 0 lookup ${tables.local}`,
    ...Object.values(priorities).map((priority) => `delete_rules ${family} ${priority}`),
  ]);
}

/** An image may have no links to the applets. Each function can be repeated. */
const shellFunctions = `
ip() { /bin/busybox ip "$@"; }
arp() { /bin/busybox arp "$@"; }
add_rule() {
  family=$1; shift
  error=$(ip $family rule add pref "$@" 2>&1) && return
  case $error in *"File exists"*) ;; *) echo "$error" >&2; exit 1 ;; esac
}
delete_rules() {
  rules=$(ip $1 rule list)
  for word in $rules; do
    if [ "$word" = "$2:" ]; then ip $1 rule del pref $2; fi
  done
}`;

function shellArguments(script: readonly string[]): readonly string[] {
  return ['sh', '-efc', [shellFunctions, ...script].join('\n')];
}

function reasonIn(stderr: string): string {
  return lastLines(stderr.replace(/^(?:Run|See) 'docker run --help'.*/m, ''));
}

function failed(message: string): TargetError {
  return new TargetError(message, { code: 'compose-partition' });
}
