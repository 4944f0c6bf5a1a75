/** The code and the servers that a saved result is about. */

/** The code that a test ran. */
export interface TestedSource {
  /** The application file: as it was given, from the root of its repository, and absolute. */
  readonly paths: readonly string[];
  /** Digests of that file and of those that it names, by their path from its folder. */
  readonly files: Readonly<Record<string, string>>;
  readonly commit?: string | undefined;
  /** A digest of the files of the project. */
  readonly tree?: string | undefined;
  /** The files and folders that it names, by their path from its folder. `tree` covers them too. */
  readonly named?: readonly string[] | undefined;
}

/** How a test was started. */
export interface TestOrigin {
  /** The application file, unless it is the default one. */
  readonly file?: string | undefined;
  /** Whether the program ships with fencepost. */
  readonly example: boolean;
  readonly only?: string | undefined;
  /** `--max-pairs`, if it was given. */
  readonly maxPairs?: number;
  /** The checklist chose those trials, to see on the team's servers what it had explored in the lab. */
  readonly isSample?: boolean;
  /** It ran as `run core`. */
  readonly isCore?: boolean;
  /** B had its own command, environment or trigger. */
  readonly distinctB?: boolean;
  /** Absent in older reports. */
  readonly source?: TestedSource;
}

/** Changes to the set of files that can make a result stale. All paths are absolute. */
export interface CodeScope {
  /** Files and folders that count besides the project. */
  readonly include: readonly string[];
  /** Globs. */
  readonly exclude: readonly string[];
}

/** The files whose changes make a result stale. */
export interface CoveredCode {
  /** The Git repository, or else the folder of the tested file. The other paths are relative to it. */
  readonly folder: string;
  /** Of its files at the latest test. */
  readonly digest: string;
  /** The files and folders elsewhere that count too. */
  readonly outside: readonly string[];
  /** What the checklist excludes, and the files that the program overwrites. */
  readonly leftOut: readonly string[];
}

export interface SourceChange {
  /** False if the code could not be compared. */
  readonly known: boolean;
  readonly text: string;
}

export const serverPlaces = ['lab', 'compose', 'live'] as const;
export type ServerPlace = (typeof serverPlaces)[number];

/** Where the lock servers of a run, a test or an audit came from. It is stored as `deployment`. */
export interface Provenance {
  readonly place: ServerPlace;
  /** Without its account. Absent for servers that ended with the run. */
  readonly target?: string | undefined;
  /** The product and version of each kind of target, if the server told them. */
  readonly versions?: Readonly<Record<string, string>> | undefined;
  /** The Compose files. */
  readonly source?: TestedSource | undefined;
}

export function withoutAccount(url: string): string {
  return url.replace(/:\/\/.*@/, '://').replace(/\?.*/, '');
}

export function schemeOf(url: string): string | undefined {
  return /^[^:]+(?=:\/\/)/.exec(url)?.[0];
}

/** A URL may list any members of its cluster. */
export function sharesServer(a: string, b: string): boolean {
  const serversOf = (url: string): readonly string[] =>
    (withoutAccount(url).split('/')[2] ?? '')
      .toLowerCase()
      .replaceAll('localhost:', '127.0.0.1:')
      .split(',');
  return serversOf(a).some((server) => server !== '' && serversOf(b).includes(server));
}

/** The same sentinels can watch several primaries. The number of a Redis database makes no difference. */
export function isSameService(a: string, b: string): boolean {
  const nameOf = (url: string): string =>
    withoutAccount(url).split('/')[3]?.replace(/^\d+$/, '') ?? '';
  return sharesServer(a, b) && nameOf(a) === nameOf(b);
}
