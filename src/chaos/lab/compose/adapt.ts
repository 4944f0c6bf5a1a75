/** Replaces the storage and networks that a project shares with its host, so that its file needs no edits. */
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { ComposeCandidate } from './candidates.ts';
import { whyShared } from './isolation.ts';
import { resourcesOf, type ComposeModel, type ComposeMount, type ComposeService } from './model.ts';
import { hostPathOf, inputsOf, mountOf } from './settings.ts';
import { captures } from './support.ts';

const settingsFile = /([\w./-]+\.(?:conf|cfg|cnf|acl|properties|ya?ml|sh|so|pem|crt|key))\b/g;

/** @returns the model for the copy, and a line for each change */
export function adaptModel(
  original: ComposeModel,
  services: readonly string[],
  candidates: readonly ComposeCandidate[],
): { model: ComposeModel; changes: readonly string[] } {
  const model = structuredClone(original);
  const servicesByChange = new Map<string, string[]>();
  for (const name of services) {
    const service = model.services[name] ?? {};
    const own = candidates.filter((one) => one.service === name && one.sign !== 'job');
    for (const change of [
      ...replaceShared(service, original, model),
      ...replaceDataFolders(name, own, model),
      ...changedVariables(service, own),
    ])
      servicesByChange.set(change, [...(servicesByChange.get(change) ?? []), name]);
  }
  const changes = [...servicesByChange].map(
    ([change, names]) => `In the copy of ${names.join(', ')}, ${change}`,
  );
  return { model, changes };
}

/** A network such as a macvlan stays, and is refused: as a bridge, its subnet would hide the host's own. */
function* replaceShared(
  service: ComposeService,
  original: ComposeModel,
  model: ComposeModel,
): Iterable<string> {
  for (const kind of ['networks', 'volumes'] as const) {
    for (const name of resourcesOf(service, kind)) {
      const resource = original[kind]?.[name] ?? {};
      const why = whyShared(resource);
      if (why === undefined || resource.ipam?.config !== undefined) continue;
      model[kind] = { ...model[kind], [name]: {} };
      yield `a new, empty ${kind.slice(0, -1)} replaces "${name}", which ${why}`;
    }
  }
}

function* replaceDataFolders(
  name: string,
  own: readonly ComposeCandidate[],
  model: ComposeModel,
): Iterable<string> {
  const service = model.services[name] ?? {};
  const mounts = own.flatMap(({ hints }) => hints.dataPaths.map((path) => mountOf(service, path)));
  for (const mount of new Set(mounts)) {
    if (mount?.type !== 'bind' || mount.read_only === true) continue;
    const kept = settingsIn(mount, service, model).filter(({ target }) =>
      own.every(({ hints }) => hints.stateFiles?.includes(posix.basename(target)) !== true),
    );
    service.volumes = service.volumes?.flatMap((one) =>
      one === mount ? [emptyMount(mount, service), ...kept] : one,
    );
    const except =
      kept.length === 0 ? '' : `, except for ${kept.map(({ target }) => target).join(', ')}`;
    yield `${mount.target} is not the host's folder, and starts empty${except}`;
  }
}

/**
 * A volume belongs to the image's user. For another one, the source is a path that does not exist,
 * which `copyMount` replaces with a folder that anyone can write.
 */
function emptyMount({ source = '', target }: ComposeMount, service: ComposeService): ComposeMount {
  return service['user'] === undefined
    ? { type: 'volume', target }
    : { type: 'bind', source: join(source, '.fencepost-empty'), target };
}

/** Mounts for the files of a folder that the service's command or configuration names. */
function settingsIn(
  folder: ComposeMount,
  service: ComposeService,
  model: ComposeModel,
): readonly ComposeMount[] {
  const paths = captures(inputsOf(service, model, {}).text, settingsFile);
  return [...new Set(paths.map((path) => posix.resolve(folder.target, path)))]
    .filter((target) => mountOf(service, target) === folder)
    .map((target) => ({ type: 'bind', source: hostPathOf(service, target) ?? '', target }))
    .filter(({ source }) => existsSync(source));
}

/** Only their names, because a value may be a password. */
function changedVariables(
  { environment = {} }: ComposeService,
  own: readonly ComposeCandidate[],
): readonly string[] {
  const names = own
    .flatMap(({ variables }) => Object.entries(variables))
    .flatMap(([name, value]) => (environment[name] === value ? [] : name));
  return names.length === 0 ? [] : [`fencepost sets ${names.join(', ')} for its own access`];
}
