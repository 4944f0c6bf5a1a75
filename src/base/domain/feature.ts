import { UsageError } from './errors.ts';

/** An optional ability: loaded on first use, or unsupported for a stated reason. */
export type Feature<T> = { load(): Promise<T> } | { readonly unsupported: string };

/**
 * @param action completes "cannot …", such as `audit PostgreSQL`
 * @throws {UsageError} `target-not-supported`
 */
export async function loadFeature<T>(feature: Feature<T>, action: string): Promise<T> {
  if ('load' in feature) return feature.load();
  throw new UsageError(`cannot ${action}: ${feature.unsupported}`, {
    code: 'target-not-supported',
    hint: 'use a lock system that supports this',
  });
}
