/** The conventions of one system. */
import type { z } from 'zod';
import type { FileEntry } from './custom/entry.ts';
import type { ConventionInfo } from './convention.ts';

export interface ConventionCatalog {
  /** Most specific first. */
  readonly builtIn: readonly ConventionInfo[];
  /** The keys of an entry, for the JSON Schema. */
  readonly entryShape: z.ZodObject;
  /** Creates a convention from an entry of a conventions file, and reports its problems to `entry`. */
  parseCustom(value: unknown, entry: FileEntry): ConventionInfo | undefined;
}

/** By the id of the system. */
export type ConventionCatalogs = ReadonlyMap<string, ConventionCatalog>;
