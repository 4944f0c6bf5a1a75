/** Chooses the services that may be servers. An application, an exporter or a dashboard is never started for that. */
import { randomBytes } from 'node:crypto';
import type { Environment } from '../../../base/domain/env.ts';
import { replicasOf, type ComposeProject, type ComposeService } from './model.ts';
import { inputsOf, type ServiceInputs } from './settings.ts';
import type { ComposeSupport, ServerHints } from './support.ts';

export interface ComposeCandidate {
  readonly service: string;
  readonly support: ComposeSupport;
  /** `job` configures the servers, as by forming a cluster. `named` has no sign of any system, so it is asked as each. */
  readonly sign: 'server' | 'weak' | 'job' | 'named';
  readonly hints: ServerHints & { readonly passwords: readonly string[] };
  /** A job that is written to end. The servers are ready only then. */
  readonly mustFinish: boolean;
  /** These replace the file's. */
  readonly variables: Readonly<Record<string, string>>;
}

/** A name with any other word after the product, such as `redis-exporter`, is that of a tool. */
const serverWords =
  'server|stack|cluster|sentinel|master|primary|slave|replica|node|db|ha|cache|bundle|alpine|photon|amd|arm';
const toolName = /exporter|commander|insight|admin|proxy|bouncer|router|envoy|nginx|traefik/;
const busPortOffset = 10_000;

export function findCandidates(
  { model, named }: ComposeProject,
  supports: readonly ComposeSupport[],
  env: Environment,
): readonly ComposeCandidate[] {
  const all = Object.entries(model.services).flatMap(([name, service]) => {
    if (replicasOf(service) === 0) return [];
    const inputs = inputsOf(service, model, env);
    const signs = supports.map((support) => signOf(name, service, inputs, support));
    const fallback = named.includes(name) && !signs.some(Boolean) ? 'named' : undefined;
    return supports.flatMap((support, at): ComposeCandidate[] => {
      const sign = signs[at] ?? fallback;
      return sign === undefined
        ? []
        : [
            {
              service: name,
              support,
              sign,
              mustFinish: sign === 'job' && ends(service, inputs),
              ...hintsOf(service, inputs, support),
            },
          ];
    });
  });
  // Beside a certain server, a service that only has its port is more likely a proxy.
  return all.filter(
    ({ service, support, sign }) =>
      sign !== 'weak' ||
      named.includes(service) ||
      !all.some(
        (one) => one.sign === 'server' && (one.support === support || one.service === service),
      ),
  );
}

function ends(service: ComposeService, { command }: ServiceInputs): boolean {
  return (
    !['always', 'unless-stopped'].includes(String(service['restart'])) &&
    !/tail -[fF]|sleep (?:inf|\d{3})|while (?:true|:)/.test(command)
  );
}

function signOf(
  name: string,
  service: ComposeService,
  { image, command }: ServiceInputs,
  support: ComposeSupport,
): ComposeCandidate['sign'] | undefined {
  const serverName = new RegExp(
    String.raw`(?:^|[-_])(?:${support.products.source})(?:[-_\d]|${serverWords})*$`,
    'i',
  );
  if (runs(command, support.serverProgram)) return 'server';
  if (support.configuresServers?.test(command) === true) return 'job';
  if (runs(command, support.clientProgram) || /^(?:sleep|tail) /.test(command)) return undefined;
  if (serverName.test(image)) return 'server';
  return (serverName.test(name) || isUsedAs(service, support)) && !toolName.test(image)
    ? 'weak'
    : undefined;
}

/** It has the system's port, or its health check uses the system's client. */
function isUsedAs(service: ComposeService, { schemes, clientProgram }: ComposeSupport): boolean {
  return (
    schemes.some(({ defaultPort }) => declaredPorts(service).includes(defaultPort)) ||
    runs(service.healthcheck?.test?.slice(1).join(' ') ?? '', clientProgram)
  );
}

/** Whether a program stands where a shell would run it. Elsewhere, the same word may be a host. */
function runs(command: string, program: RegExp): boolean {
  const before = String.raw`(?:^|[;&|(]|bin/|sh -\w*c|\b(?:exec|then|else|do|until|gosu \w+|entrypoint\.sh))`;
  return new RegExp(
    String.raw`${before}[\s"']*(?:[\w./-]*/)?(?:${program.source})(?![^\s"';])`,
    'm',
  ).test(command);
}

function hintsOf(
  service: ComposeService,
  inputs: ServiceInputs,
  support: ComposeSupport,
): Pick<ComposeCandidate, 'hints' | 'variables'> {
  const password = randomBytes(12).toString('hex');
  const variables = support.accessVariables?.(inputs, password) ?? {};
  const hints = support.hints(inputs);
  const declared = declaredPorts(service);
  const others = [
    ...support.otherPorts,
    ...[...hints.ports, ...declared].map((port) => port + busPortOffset),
  ];
  const ports = [...hints.ports, ...declared.filter((port) => !others.includes(port))];
  const passwords = [
    ...Object.values(variables).filter((one) => one === password),
    ...(hints.passwords ?? []),
    ...inputs.secrets,
  ];
  return {
    variables,
    hints: {
      ...hints,
      ports: [...new Set(ports)].filter((port) => port > 0 && port < 65_536),
      passwords: [...new Set(passwords)],
    },
  };
}

function declaredPorts({ ports = [], expose }: ComposeService): readonly number[] {
  return [
    ...ports.map(({ target }) => target),
    ...(expose ?? []).map((one) => Number.parseInt(one, 10)),
  ];
}
