/** Groups servers into deployments, and chooses those that a command needs: first by hints, then by answers. */
import { UsageError } from '../../../base/domain/errors.ts';
import type { TargetKind } from '../../../base/domain/target.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import type { ComposeRole, ComposeSupport } from './support.ts';

export interface GroupedServer {
  readonly service: string;
  readonly support: ComposeSupport;
  readonly role: ComposeRole;
  /** Only products such as Kafka seem to use it. */
  readonly isEmbedded?: boolean;
}

export interface ServerGroup<Server extends GroupedServer = GroupedServer> {
  readonly kind: TargetKind;
  readonly servers: readonly [Server, ...Server[]];
}

export interface ServerNeed {
  /** Such as `lock`, or the name of a dependency. A service of that name is preferred. */
  readonly name: string;
  readonly kinds: readonly TargetKind[];
  /** Used if the file has none of `kinds`. */
  readonly otherKinds?: readonly TargetKind[];
  /** How to use a deployment of another kind instead, if that is possible. */
  readonly remedyFor?: (kind: TargetKind) => string | undefined;
  /** If the file has no such server, the lab starts one. */
  readonly isOptional?: boolean;
}

export function groupServers<Server extends GroupedServer>(
  servers: readonly Server[],
  worksWith: (a: Server, b: Server) => boolean,
): readonly ServerGroup<Server>[] {
  const left = new Set(servers);
  const groups: ServerGroup<Server>[] = [];
  for (const first of left) {
    left.delete(first);
    const members: [Server, ...Server[]] = [first];
    for (const a of members) {
      const joined = [...left].filter(
        (b) => a.support === b.support && (worksWith(a, b) || worksWith(b, a)),
      );
      for (const one of joined) left.delete(one);
      members.push(...joined);
    }
    const { kindByRole = {}, schemes } = first.support;
    const kind = members.map(({ role }) => kindByRole[role]).find(Boolean) ?? schemes[0].kind;
    groups.push({ kind, servers: members.sort((a, b) => servers.indexOf(a) - servers.indexOf(b)) });
  }
  return groups;
}

export function servicesOf({ servers }: ServerGroup): readonly string[] {
  return [...new Set(servers.map(({ service }) => service))];
}

/**
 * @returns a different deployment for each need, by its name
 * @throws {UsageError} `no-compose-server`, `which-compose-server`
 */
export function chooseGroups<Server extends GroupedServer>(
  groups: readonly ServerGroup<Server>[],
  needs: readonly ServerNeed[],
  file: string,
): ReadonlyMap<string, ServerGroup<Server>> {
  const chosen = new Map<string, ServerGroup<Server>>();
  for (const { name, kinds } of needs) {
    const same = groups.find(
      (group) => kinds.includes(group.kind) && servicesOf(group).includes(name),
    );
    if (same !== undefined) chosen.set(name, same);
  }
  for (const need of needs.filter(({ name }) => !chosen.has(name))) {
    const free = groups.filter((group) => ![...chosen.values()].includes(group));
    const [first, ...others] = preferOwn(fitting(free, need));
    if (first === undefined) {
      if (need.isOptional !== true) takeBack(chosen, need, () => noServer(groups, [need], file));
    } else if (others.length === 0) chosen.set(need.name, first);
    else throw ambiguous([first, ...others], need, file);
  }
  if (chosen.size === 0) throw noServer(groups, needs, file);
  return chosen;
}

/** A required server comes before a dependency that only has the name of its service. */
function takeBack(chosen: Map<string, ServerGroup>, need: ServerNeed, failure: () => Error): void {
  const entry = [...chosen].find(([, { kind }]) => need.kinds.includes(kind));
  if (entry === undefined) throw failure();
  chosen.delete(entry[0]);
  chosen.set(need.name, entry[1]);
}

function preferOwn<Group extends ServerGroup>(groups: readonly Group[]): readonly Group[] {
  const own = groups.filter(
    ({ servers }) => !servers.some(({ isEmbedded }) => isEmbedded === true),
  );
  return own.length > 0 ? own : groups;
}

function fitting<Server extends GroupedServer>(
  groups: readonly ServerGroup<Server>[],
  { kinds, otherKinds = [] }: ServerNeed,
): readonly ServerGroup<Server>[] {
  const [first, ...rest] = groups.flatMap(({ servers }) =>
    servers.length === 1 && servers[0].support.independentKind === kinds.join() ? servers : [],
  );
  if (first !== undefined && rest.length > 0)
    return [{ kind: kinds.join(), servers: [first, ...rest] }];
  const preferred = groups.filter(({ kind }) => kinds.includes(kind));
  return preferred.length > 0 ? preferred : groups.filter(({ kind }) => otherKinds.includes(kind));
}

function noServer(
  groups: readonly ServerGroup[],
  needs: readonly ServerNeed[],
  file: string,
): UsageError {
  const wanted = new Set(needs.map(({ name, kinds }) => (kinds.length > 1 ? name : kinds.join())));
  const found = groups.map((group) => `${group.kind} (${servicesOf(group).join(', ')})`);
  const remedies = groups.flatMap(({ kind }) =>
    needs.flatMap((one) => one.remedyFor?.(kind) ?? []),
  );
  const otherwise = `if a server was not recognized, name its services: --compose ${shellQuote(file)}:SERVICE,…; otherwise use --lab`;
  return new UsageError(
    `${file} has no ${[...wanted].join(' or ')} server${found.length === 0 ? '' : `, only ${found.join(' and ')}`}`,
    {
      code: 'no-compose-server',
      hint: [...new Set(remedies), otherwise].join('\n'),
    },
  );
}

function ambiguous(groups: readonly ServerGroup[], { name }: ServerNeed, file: string): UsageError {
  const choices = groups.map(
    (group) =>
      `  for ${group.kind}: --compose ${shellQuote(`${file}:${servicesOf(group).join(',')}`)}`,
  );
  return new UsageError(
    `${file} has ${groups.length} separate deployments that could be the ${name} server`,
    {
      code: 'which-compose-server',
      hint: ['name the services of one:', ...choices].join('\n'),
    },
  );
}
