import { createRequire } from 'node:module';

/** Loads a CommonJS package on the first call, so that a command that does not use it starts sooner. */
export function lazyPackage<Exports>(name: string): () => Exports {
  let loaded: Exports | undefined;
  return () => (loaded ??= createRequire(import.meta.url)(name) as Exports);
}
