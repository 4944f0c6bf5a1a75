/** Loading zod takes longer than a short listing, so modules that `ls` imports defer it. */
import { createRequire } from 'node:module';
import type { z } from 'zod';

/** Loads zod and builds the schema on the first call. */
export function lazySchema<Schema>(build: (zod: typeof z) => Schema): () => Schema {
  let schema: Schema | undefined;
  return () => (schema ??= build((createRequire(import.meta.url)('zod') as { z: typeof z }).z));
}
