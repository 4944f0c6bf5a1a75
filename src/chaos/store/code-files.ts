/** Lists the files on disk that a program may run from, whether or not Git knows them. */
import { existsSync, realpathSync, statSync, type Stats } from 'node:fs';
import { relative } from 'node:path';
import { systemCode } from '../../base/domain/errors.ts';
import { cacheFolder, stateFolder } from '../lab/folders.ts';
import { entriesIn } from '../../base/platform/files/project-files.ts';
import { holdsRuns } from './own-folders.ts';

/** The kinds of files that do not count as code, besides fencepost's own. The path of a folder ends with a slash. */
const exclusions = {
  readmes: [/(?:^|\/)(?:README|LICENSE|CHANGELOG)(?:\.(?:txt|md|rst|adoc))?$/],
  documents: [/\.(?:md|rst|adoc|png|jpe?g|gif|svg|ico|webp)$/i],
  logs: [
    /\.log(?:[.-][\d._-]+)?(?:\.gz|\.zip)?$|\.pid$|(?:^|\/)nohup\.out$/,
    // A folder with this name can also be a package.
    /(?:^|\/)logs?\/(?:[^/]+\/)*[^/]+\.(?:txt|out|err|jsonl|ndjson|gz|\d+)$/,
  ],
  tools: [
    /(?:^|\/)(?:\.git|\.idea|\.vscode|\.\w*cache|__pycache__|\.gradle|\.npm|\.terraform)(?:\/|$)/,
    /\.sarif$|\.sw[op]$|\.DS_Store$|\.tsbuildinfo$|(?:^|\/)(?:\.coverage|\.modules\.yaml)$/,
  ],
  /** They differ between two builds of the same code. */
  buildRecords: [
    /(?:^|\/)(?:pom|build-info|git)\.properties$/,
    /(?:^|\/)target\/(?:maven-status|(?:surefire|failsafe)-reports|site)\/|(?:^|\/)jacoco\.exec$/,
    /(?:^|\/)build\/(?:tmp|reports|test-results)\//,
    /(?:^|\/)target\/(?:debug|release)\/(?:incremental|deps|\.fingerprint)\//,
  ],
} as const;

type Kind = keyof typeof exclusions;

const allKinds = Object.keys(exclusions) as readonly Kind[];
/** A program can read a document, such as the template of a mail. */
const kindsInIncluded = allKinds.filter((kind) => kind !== 'documents');
const maxEntries = 300_000;

export function isExcluded(path: string, kinds: readonly Kind[] = allKinds): boolean {
  return kinds.some((kind) => exclusions[kind].some((pattern) => pattern.test(path)));
}

/** By its name, a person or a build wrote the file, and no running program. */
export function isSourceFile(path: string): boolean {
  return /\.(?:[cm]?[jt]s|py|rb|php|pl|lua|(?:ba|z)?sh|sql|jar|class)$/.test(path);
}

/** What counts besides the project. All paths are absolute. */
export interface AddedCode {
  /** The files and folders that the tested file names. */
  readonly named: readonly string[];
  /** `code.include` of a checklist. */
  readonly include: readonly string[];
}

export interface CodeFiles {
  /** Absolute. */
  readonly files: ReadonlySet<string>;
  /** The real path of each symbolic link to a folder. */
  readonly links: ReadonlyMap<string, string>;
}

interface Folder {
  readonly path: string;
  /** From the start of the search, as the exclusions see it. */
  readonly prefix: string;
  readonly kinds: readonly Kind[];
}

/** @returns undefined if there are too many */
export function listCode(root: string, { named, include }: AddedCode): CodeFiles | undefined {
  const files = new Set([...named, ...include].filter((path) => statsOf(path)?.isFile()));
  const links = new Map<string, string>();
  const folders: Folder[] = [
    ...include.map((path) => ({ path, prefix: '', kinds: kindsInIncluded })),
    ...[root, ...named].map((path) => ({ path, prefix: '', kinds: allKinds })),
  ];
  const seen = new Set(ownFolders());
  for (let folder = folders.shift(); folder !== undefined; folder = folders.shift()) {
    if (seen.has(folder.path)) continue;
    seen.add(folder.path);
    // An included folder is finished first, because it has fewer exclusions.
    folders.unshift(...readFolder(folder, root, { files, links }));
    if (files.size + seen.size > maxEntries) return undefined;
  }
  return { files, links };
}

/** Adds its files and links to `found`, and returns its folders. */
function readFolder(
  { path: parent, prefix, kinds }: Folder,
  root: string,
  found: { readonly files: Set<string>; readonly links: Map<string, string> },
): readonly Folder[] {
  const entries = entriesIn(parent);
  if (prefix !== '' && holdsRuns(parent, entries)) return [];
  return entries.flatMap((entry) => {
    const [path, name] = [`${parent}/${entry.name}`, prefix + entry.name];
    const type = entry.isSymbolicLink() ? statsOf(path) : entry;
    if (type?.isFile() === true && !isExcluded(name, kinds)) found.files.add(path);
    if (type?.isDirectory() !== true || isExcluded(`${name}/`, kinds)) return [];
    if (!entry.isSymbolicLink()) return { path, prefix: `${name}/`, kinds };
    const target = realpathSync(path);
    // It is `latest` in a folder of runs, or it leads to the folders around the project.
    if (isInside(root, target) || holdsRuns(target, entriesIn(target))) return [];
    found.links.set(path, target);
    return { path: target, prefix: `${name}/`, kinds };
  });
}

/** A CI job may keep these in its workspace. */
export function ownFolders(): readonly string[] {
  return [stateFolder(process.env), cacheFolder(process.env)]
    .filter((folder) => existsSync(folder))
    .map((folder) => realpathSync(folder));
}

/** Also true for the folder itself. */
export function isInside(path: string, folder: string): boolean {
  return !/^\.\.(?:\/|$)/.test(relative(folder, path));
}

/** Undefined if the path is missing or unreadable, as most words of a command are. */
export function statsOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch (error) {
    if (systemCode(error, '') === '') throw error;
    return undefined;
  }
}
