/** The free ports, the empty folder and the rendered files of one start of a program. */
import { chmodSync, chownSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemReason, UsageError } from '../../base/domain/errors.ts';
import { releasePorts, reservePorts, thisProcess } from '../../chaos/lab/ports.ts';
import { newFolderPath, removeFolder } from '../../chaos/recovery/remove-folder.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { fileNameOf, userIdsOf } from '../file/rendered-files.ts';
import { expand, isNamedPort, variablesUnder, type Variables } from '../file/templates.ts';
import { addFileSecrets, addRenderedSecrets } from '../testbed/secrets.ts';

export interface Workspace {
  readonly variables: Variables;
  /** Call it after the program has been killed. @throws {UndoFailed} */
  remove(): Promise<void>;
}

const assignedPorts = new Set<number>();

/** Whether an instance was given this port to listen on. */
export function isAssignedPort(port: number): boolean {
  return assignedPorts.has(port);
}

/** Adds `port`, `port.NAME`, `dir` and `files.NAME` to the variables. */
export async function openWorkspace(testbed: Testbed, addresses: Variables): Promise<Workspace> {
  const { app } = testbed.file;
  const given = { ...addresses, ...(app.port !== undefined && { port: String(app.port) }) };
  const used = variablesUnder(app);
  // A dependency may be named "port".
  const names = [...new Set(['port', ...used.filter(isNamedPort)])].filter(
    (name) => !(name in given),
  );
  const ports: number[] = [];
  const variables: Record<string, string | undefined> = { ...given };
  const needsFolder = used.includes('dir') || Object.keys(app.files ?? {}).length > 0;
  let folder: Workspace | undefined;
  const remove = async (): Promise<void> => {
    for (const port of ports) assignedPorts.delete(port);
    releasePorts(ports.splice(0));
    await folder?.remove();
  };
  try {
    // A port stays free until its program listens. A proxy that took it would get the program's requests.
    for (const name of names) {
      const [port] = await reservePorts(thisProcess);
      ports.push(port);
      assignedPorts.add(port);
      variables[name] = String(port);
    }
    if (needsFolder) folder = await openFolder(testbed, variables);
    return { variables, ...folder, remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

/** The files may contain passwords, so they are not in the run folder, which gets shared. */
async function openFolder(testbed: Testbed, given: Variables): Promise<Workspace> {
  const { file, journal, runId } = testbed;
  const path = newFolderPath();
  const files = Object.entries(file.app.files ?? {}).map(([name, { template, content = '' }]) => ({
    variable: `files.${name}`,
    path: join(path, 'files', fileNameOf(name, template)),
    content,
  }));
  const variables = {
    ...given,
    ...Object.fromEntries(files.map((one) => [one.variable, one.path])),
    dir: join(path, 'dir'),
  };
  const entry = journal.will(`folder ${path}`, { type: 'remove-folder', path, tag: `${runId}/` });
  const remove = async (): Promise<void> => {
    await removeFolder(path);
    journal.done(entry);
  };
  const texts = new Map(files.map((one) => [one.path, expand(one.content, variables)]));
  try {
    writeFolder(path, texts, file.app.fileOwner);
  } catch (cause) {
    await remove();
    throw new UsageError(`cannot create the files in ${path}: ${systemReason(cause)}`, {
      code: 'files-not-written',
      hint: 'Set TMPDIR to a writable folder, and check app.fileOwner.',
      cause,
    });
  }
  addFileSecrets(file, variables);
  for (const one of files) addRenderedSecrets(one.content, texts.get(one.path) ?? '', file.folder);
  return { variables, remove };
}

/** Only the owner can read the files. They change their owner last, when nothing more is written. */
function writeFolder(path: string, texts: ReadonlyMap<string, string>, user?: string): void {
  const folders = [join(path, 'files'), join(path, 'dir')];
  for (const folder of [path, ...folders]) mkdirSync(folder, 0o700);
  for (const [file, text] of texts) writeFileSync(file, text, { mode: 0o600 });
  const owner = user === undefined ? undefined : userIdsOf(user);
  if (owner === undefined) return;
  for (const one of [...texts.keys(), ...folders]) chownSync(one, owner.uid, owner.gid);
  chmodSync(path, 0o711);
}
