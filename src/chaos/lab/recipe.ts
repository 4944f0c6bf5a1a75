/** What a system provides so that the lab can install and start its servers. */
import type { Environment } from '../../base/domain/env.ts';
import type { PackageSet } from './install/apt.ts';
import type { LabDeployment, LabPlan } from './plan.ts';
import type { LabProgram } from './programs.ts';
import type { ComposeSupport } from './compose/support.ts';

export interface LabRecipe {
  /** The argument of `lab install`. */
  readonly id: string;
  /** The first is the server, which `lab up --binary` replaces. */
  readonly programs: readonly [ServerProgram, ...ServerProgram[]];
  /** If it cannot be installed, a bare `lab install` prints a warning and succeeds. */
  readonly optional?: true;
  /** By the argument of `lab up`, which is also the kind of the resulting target. */
  readonly topologies: Readonly<Record<string, LabTopology>>;
  /** The names of the server options that the lab sets itself. */
  readonly reservedOptions: RegExp;
  /** Options that accept only certain values. */
  readonly optionValues?: Readonly<Record<string, readonly string[]>>;
  /** `name=value` options for the servers that `run` and `test` start. */
  readonly testOptions?: readonly string[];
  /** Whether `--tls` works, or what to do instead. */
  readonly tls: true | { readonly unsupported: string };
  /** Finds its servers in a Compose file. */
  compose?(): Promise<ComposeSupport>;
  /** Whether the plan copies executables into the lab folder. */
  copiesPrograms?(env: Environment): boolean;
  /** The libraries that the server must preload after libfaketime. */
  clockPreloads?(env: Environment): Promise<readonly string[]>;
}

export interface LabTopology {
  /** The possible numbers of servers. The first is the default. */
  readonly members: readonly [number, ...number[]];
  plan(deployment: LabDeployment): Promise<LabPlan>;
}

/** A program that `lab install` finds or unpacks. */
export interface ServerProgram {
  /** Also the name of the folder that its packages are unpacked into. */
  readonly name: string;
  readonly debianPackages: PackageSet;
  /** The oldest version that the lab can start. The first needed package has the same version. */
  readonly minVersion?: string;
  readonly homebrewName: string;
  /** Its package on conda-forge, if there is one, and the program in the `bin` folder of that. */
  readonly conda?: { readonly name: string; readonly file: string };
  /** Where `find` looks, such as `etcd on PATH`. */
  readonly location: string;
  find(env: Environment): LabProgram | undefined;
  /** Rejects if the program does not run on this machine. */
  version(program: LabProgram): Promise<string | undefined>;
  /** The files of an unpacked tree to check with `ldd`. */
  linkedFiles(root: string): LinkedFiles;
}

export interface LinkedFiles {
  readonly files: readonly string[];
  /** Folders of libraries that the program loads itself. */
  readonly libraryFolders?: readonly string[];
}
