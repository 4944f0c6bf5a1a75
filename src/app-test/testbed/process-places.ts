/** The ports and the folder of each `process` dependency. They stay the same for a whole test. */
import { newFolderPath, removeFolder } from '../../chaos/recovery/remove-folder.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import { releasePorts, reservePorts, thisProcess } from '../../chaos/lab/ports.ts';
import { portVariablesOf, type Dependency } from '../file/dependencies.ts';
import type { Variables } from '../file/templates.ts';

export const processHost = '127.0.0.1';

export interface ProcessPlace {
  readonly name: string;
  readonly dependency: Dependency;
  /** The main port is the first. */
  readonly ports: readonly number[];
  /** Whatever starts the server creates it. */
  readonly folder: string;
  readonly variables: Variables;
  /** Set by whatever starts the server. */
  stop?: () => Promise<void>;
}

export async function reservePlaces(
  dependencies: Readonly<Record<string, Dependency>>,
  runId: string,
  undoing: Undoing,
): Promise<readonly ProcessPlace[]> {
  const places: ProcessPlace[] = [];
  for (const [name, dependency] of Object.entries(dependencies)) {
    if (dependency.type !== 'process') continue;
    const ports: number[] = [];
    undoing.push(`ports of ${name}`, () => {
      releasePorts(ports);
      return Promise.resolve();
    });
    const variables: Record<string, string> = {};
    for (const variable of portVariablesOf(name, dependency)) {
      const [port] = await reservePorts(thisProcess);
      ports.push(port);
      variables[variable] = String(port);
    }
    const folder = newFolderPath();
    variables[`${name}.host`] = processHost;
    variables[`${name}.hosts`] = `${processHost}:${ports[0]}`;
    variables[`${name}.dir`] = folder;
    const place: ProcessPlace = { name, dependency, ports, folder, variables };
    const entry = { type: 'remove-folder', path: folder, tag: `${runId}/` } as const;
    undoing.announce(`server "${name}" and its folder ${folder}`, entry, async () => {
      await place.stop?.();
      await removeFolder(folder);
    });
    places.push(place);
  }
  return places;
}
