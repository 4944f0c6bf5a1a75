/** Decides which services of a Compose project are started. It needs no engine. */
import type { Environment } from '../../../base/domain/env.ts';
import { expectedError, UsageError, type FencepostError } from '../../../base/domain/errors.ts';
import { didYouMean } from '../../../base/domain/nearest.ts';
import { findCandidates, type ComposeCandidate } from './candidates.ts';
import {
  chooseGroups,
  groupServers,
  servicesOf,
  type GroupedServer,
  type ServerGroup,
  type ServerNeed,
} from './groups.ts';
import { requireIsolated } from './isolation.ts';
import {
  hostNamesOf,
  replicasOf,
  requireEnvFiles,
  serviceAt,
  type ComposeModel,
  type ComposeProject,
} from './model.ts';
import type { ComposeSupport } from './support.ts';
import { inputsOf } from './settings.ts';
import { adaptModel } from './adapt.ts';

export interface ComposePlan {
  readonly project: ComposeProject;
  readonly needs: readonly ServerNeed[];
  /** The services to start. */
  readonly services: readonly string[];
  /** Those of them that may be servers, or configure them. */
  readonly candidates: readonly ComposeCandidate[];
  /** What the file suggests, by the name of the need. */
  readonly expected: ReadonlyMap<string, ServerGroup>;
  /** Removed from the output of the services. */
  readonly secrets: readonly string[];
  /** How the copy differs from the file. */
  readonly notes: readonly string[];
}

type ExpectedServer = ComposeCandidate & GroupedServer;

/** @throws {UsageError} */
export function planCopy(
  project: ComposeProject,
  needs: readonly ServerNeed[],
  supports: readonly ComposeSupport[],
  env: Environment,
): ComposePlan {
  const { model, named, active } = project;
  requireServices(project);
  const all = findCandidates(project, supports, env);
  const expected = expectGroups(project, all, needs);
  const groups = [...expected.values()];
  const used = groups.flatMap(servicesOf);
  const jobs = all.filter((job) => {
    if (job.sign !== 'job' || (named.length === 0 && !active.includes(job.service))) return false;
    const reached = withDependencies(model, all, [job.service]);
    return reached.length > 1
      ? reached.some((name) => used.includes(name))
      : groups.some(({ kind }) => kind === job.support.kindByRole?.node);
  });
  const services = withDependencies(model, all, [
    ...used,
    ...named,
    ...jobs.map(({ service }) => service),
  ]);
  const candidates = all.filter(({ service }) => services.includes(service));
  requireEnvFiles(project, services);
  const adapted = adaptModel(model, services, candidates);
  const copy = { ...project, model: adapted.model };
  requireIsolated(copy, services, candidates);
  const secrets = [
    ...candidates.flatMap(({ hints }) => hints.passwords),
    ...services.flatMap((name) => inputsOf(model.services[name] ?? {}, model, env).secrets),
  ];
  const notes = [...adapted.changes, ...omissions(project, services, all)];
  return { project: copy, needs, services, candidates, expected, secrets, notes };
}

function omissions(
  { model, active }: ComposeProject,
  services: readonly string[],
  all: readonly ComposeCandidate[],
): readonly string[] {
  const skipped = Object.entries(model.services)
    .filter(([name]) => !services.includes(name))
    .flatMap(([name, { profiles }]) => {
      const server = all.find(({ service }) => service === name);
      if (!active.includes(name))
        return server ? `${name} (requires COMPOSE_PROFILES=${profiles?.[0] ?? ''})` : [];
      const owners = server ? ownersOf(model, server, all) : [];
      return owners.length === 0 ? name : `${name} (seems to serve only ${owners.join(' and ')})`;
    });
  return skipped.length === 0 ? [] : [`Not started: ${skipped.join(', ')}`];
}

/** The services that use a server, if all are products that keep their own state in it. */
function ownersOf(
  model: ComposeModel,
  { service, support }: ComposeCandidate,
  all: readonly ComposeCandidate[],
): readonly string[] {
  if (support.embeddedIn === undefined) return [];
  const hosts = hostNamesOf(model, service);
  const users = Object.entries(model.services)
    .filter(([name]) => !all.some((one) => one.service === name && one.support === support))
    .map(([name, one]) => ({ name, needed: one.depends_on ?? {}, ...inputsOf(one, model, {}) }))
    .filter(
      ({ needed, text }) =>
        service in needed || text.split(/[^\w.-]+/).some((word) => hosts.includes(word)),
    );
  return users.every(({ image }) => support.embeddedIn?.test(image) === true)
    ? users.map(({ name }) => name)
    : [];
}

function requireServices({ model, named, files }: ComposeProject): void {
  const known = Object.keys(model.services);
  const unknown = named.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  throw new UsageError(`${files.join(', ')} has no service "${unknown}"`, {
    code: 'no-compose-server',
    hint: didYouMean(unknown, known) ?? `its services: ${known.join(', ')}`,
  });
}

/** Adds what the services depend on or address, whether or not the file declares that. */
export function withDependencies(
  model: ComposeModel,
  candidates: readonly ComposeCandidate[],
  services: readonly string[],
): readonly string[] {
  const found = new Set(services);
  for (const name of found) {
    const peers = candidates
      .filter(({ service }) => service === name)
      .flatMap((one) => peersOf(model, one));
    for (const other of [...Object.keys(model.services[name]?.depends_on ?? {}), ...peers])
      found.add(other);
  }
  return Object.keys(model.services).filter((name) => found.has(name));
}

function peersOf(model: ComposeModel, { hints, service }: ComposeCandidate): readonly string[] {
  return hints.peers
    .flatMap((host) => serviceAt(model, host) ?? [])
    .filter((name) => name !== service);
}

function expectGroups(
  project: ComposeProject,
  all: readonly ComposeCandidate[],
  needs: readonly ServerNeed[],
): ComposePlan['expected'] {
  const { model, named, active, files } = project;
  const wanted = withDependencies(model, all, named);
  const supportsOfNamed = all
    .filter(({ service }) => named.includes(service))
    .map(({ support }) => support);
  // Naming a service chooses among the servers for the same need, and leaves the other needs alone.
  const isDecided = (support: ComposeSupport): boolean =>
    needs.some((need) => serves(support, need) && supportsOfNamed.some((one) => serves(one, need)));
  const servers = all
    .filter(
      ({ sign, service, support }) =>
        sign !== 'job' && (isDecided(support) ? wanted : active).includes(service),
    )
    .flatMap((one) =>
      Array.from({ length: replicasOf(model.services[one.service] ?? {}) }, () => ({
        ...one,
        role: one.hints.role,
        isEmbedded: !named.includes(one.service) && ownersOf(model, one, all).length > 0,
      })),
    );
  try {
    return chooseGroups(
      groupServers(servers, (a, b) => worksWith(model, a, b)),
      needs,
      files.at(-1) ?? '',
    );
  } catch (error) {
    const assumed = assumeNamed(servers, needs);
    const isAssumed = ({ name, isOptional }: ServerNeed): boolean =>
      isOptional === true || assumed.has(name);
    if (named.length > 0 && assumed.size > 0 && needs.every(isAssumed)) return assumed;
    throw withProfileHint(expectedError(error), project, all);
  }
}

function serves({ schemes }: ComposeSupport, { kinds, otherKinds = [] }: ServerNeed): boolean {
  return schemes.some(({ kind }) => kinds.includes(kind) || otherKinds.includes(kind));
}

/** A server that needs others, but names none where it can be seen, is taken to mean all that fit. */
function worksWith(model: ComposeModel, a: ExpectedServer, b: ExpectedServer): boolean {
  const peers = peersOf(model, a);
  if (a.role === 'primary' || peers.length > 0) return peers.includes(b.service);
  return (a.role === 'node') === (b.role === 'node');
}

/** An image may hide its configuration. The user's choice is then started, and the answers decide. */
function assumeNamed(
  servers: readonly ExpectedServer[],
  needs: readonly ServerNeed[],
): ComposePlan['expected'] {
  const groups = groupServers(
    servers.toSorted((a, b) => Number(a.sign === 'named') - Number(b.sign === 'named')),
    () => true,
  );
  return new Map(
    needs.flatMap((need) => {
      const group = groups.find(({ servers: [{ support }] }) => serves(support, need));
      return group === undefined ? [] : [[need.name, group] as const];
    }),
  );
}

function withProfileHint(
  error: FencepostError,
  { model, active }: ComposeProject,
  all: readonly ComposeCandidate[],
): Error {
  const idle = all.map(({ service }) => service).filter((name) => !active.includes(name));
  const profiles = [...new Set(idle.flatMap((name) => model.services[name]?.profiles ?? []))];
  if (error.code !== 'no-compose-server' || profiles.length === 0) return error;
  return new UsageError(error.message, {
    code: error.code,
    hint: `no profile enables ${idle.join(', ')}: set COMPOSE_PROFILES to one of ${profiles.join(', ')}`,
  });
}
