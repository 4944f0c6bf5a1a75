/** CommonJS packages that load on first use, so that a command that needs none starts sooner. */
import { createRequire } from 'node:module';
import type AdmZip from 'adm-zip';
import type Table from 'cli-table3';
import type * as Entities from 'entities/escape';
import type * as Zod from 'zod';

interface Packages {
  readonly 'adm-zip': typeof AdmZip;
  readonly 'cli-table3': typeof Table;
  readonly 'entities/escape': typeof Entities;
  readonly zod: typeof Zod;
}

export function lazyPackage<Name extends keyof Packages>(name: Name): () => Packages[Name] {
  let loaded: Packages[Name] | undefined;
  return () => (loaded ??= createRequire(import.meta.url)(name) as Packages[Name]);
}
