/** Identifies everything that can change the result of `prepare`. Only digests leave this module. */
import { createHash } from 'node:crypto';
import { fstatSync, lstatSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { relativeWords, scriptText } from '../../chaos/store/fingerprint.ts';
import { sha256 } from '../../chaos/store/run-seal.ts';
import { systemCode } from '../../base/domain/errors.ts';
import { findUsable } from '../../chaos/lab/install/install.ts';
import { listProjectFiles } from '../../base/platform/files/project-files.ts';
import { inheritedEnv, type AppFile } from '../file/read.ts';
import { variablesUnder } from '../file/templates.ts';
import type { ServersRequest } from './servers.ts';
import { labServersFor, labSpecOf } from './temporary-servers.ts';

/** Increase it if saved data of an earlier version must not be used. */
const formatVersion = 1;
const variableName = /\b[A-Z][A-Z\d_]+\b/g;
const shellState = /^(?:OLDPWD|PWD|SHLVL|COLUMNS|LINES)$|^[^A-Z]/;

export interface Sources {
  /** Of the steps and the files that they read. The names of the servers do not count. */
  readonly digest: string;
  /** The words in them that may name an environment variable. */
  readonly words: ReadonlySet<string>;
}

export function readSources({ prepare, app, folder, inputFiles = [] }: AppFile): Sources {
  const hash = createHash('sha256');
  const words = new Set<string>();
  const add = (name: string, content: string | Buffer): void => {
    hash.update(`\0${name}\0${content.length}\0`).update(content);
    for (const [word] of content.toString('latin1').matchAll(variableName)) words.add(word);
  };
  const commands = prepare.map(({ start, command }) => (start ? app.command : (command ?? [])));
  add(folder, JSON.stringify([commands, prepare.map(({ sql }) => sql?.query)]));
  for (const word of commands.flatMap(relativeWords))
    add(word, scriptText(join(folder, word)) ?? '');
  for (const path of inputFiles)
    add(
      path,
      orElse(() => readFileSync(path), 'unreadable'),
    );
  return { digest: hash.digest('hex'), words };
}

export async function keyOf(request: ServersRequest, sources: Sources): Promise<string> {
  const { file, env, labRecipe } = request;
  const { prepare, app, dependencies } = file;
  const servers = await Promise.all(
    [...labServersFor(request)].map(async (entry) => [
      entry,
      await labSpecOf(request, entry),
      await findUsable((await labRecipe(entry[1])).programs, env),
    ]),
  );
  const given = [prepare, app.env, app.files, Object.entries(dependencies)];
  const referenced = variablesUnder([given, app.command]);
  // The inherited environment differs between terminals, so only its relevant part counts.
  const isRelevant = (name: string): boolean =>
    name === 'PATH' || name in file.envFromFiles || sources.words.has(name);
  const variables = Object.entries(inheritedEnv(file, env))
    .filter(
      ([name]) =>
        referenced.includes(`env.${name}`) || (isRelevant(name) && !shellState.test(name)),
    )
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const { envFromFiles } = file;
  return sha256(
    JSON.stringify([formatVersion, sources.digest, servers, given, envFromFiles, variables]),
  );
}

/** A value that changes with a file, by its path in the project. */
export type Stamps = Readonly<Record<string, string>>;

const skippedFolder =
  /^(?:\.git|\.idea|\.\w*_?cache|node_modules|__pycache__|fencepost-runs|cache|logs?)$/;
const skippedFile = /\.(?:log|sw[op])$|\.DS_Store$/;

/** Omits logs, and the file that receives fencepost's output. @param ownPaths fencepost's other files and folders */
export function stampProject(folder: string, ownPaths: readonly string[]): Stamps {
  const paths = listProjectFiles(folder, skippedFolder);
  const outputs = [1, 2].map((descriptor) => orElse(() => fstatSync(descriptor).ino, -1));
  const prefixes = ownPaths.map((path) => `${resolve(path)}/`);
  const isOwn = (path: string): boolean => prefixes.some((one) => `${path}/`.startsWith(one));
  const stamps = paths
    .filter((path) => !skippedFile.test(path) && !isOwn(join(folder, path)))
    .flatMap((path) => {
      const stats = orElse(() => lstatSync(join(folder, path)), undefined);
      if (stats === undefined || outputs.includes(stats.ino)) return [];
      return [[path, `${stats.size}:${stats.mtimeMs}`] as const];
    });
  return Object.fromEntries(stamps);
}

/** A file may disappear at any time. */
function orElse<T, Fallback>(read: () => T, fallback: Fallback): T | Fallback {
  try {
    return read();
  } catch (error) {
    if (systemCode(error, '') === '') throw error;
    return fallback;
  }
}
