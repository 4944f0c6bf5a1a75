/** Loading zod takes longer than a short listing, so modules that `ls` imports defer it. */
import type { z } from 'zod';
import { lazyPackage } from './lazy-package.ts';

const zodPackage = lazyPackage('zod');

/** Loads zod and builds the schema on the first call. */
export function lazySchema<Schema>(build: (zod: typeof z) => Schema): () => Schema {
  let schema: Schema | undefined;
  return () => (schema ??= build(zodPackage().z));
}
