/** Checks a match against the other record that its library always writes. */
import type { Text } from '../../base/domain/text.ts';
import type { Convention } from './convention.ts';

/** A record that can be marked as not belonging to the convention that asked for a witness. */
export interface Witnessed {
  readonly lacksWitness?: true;
}

/** @param isAbsent must be false for a record that cannot be read */
export async function withWitness<R extends Witnessed>(
  record: R,
  conventions: readonly Convention<R>[],
  isAbsent: (name: Text) => Promise<boolean>,
): Promise<R> {
  const name = witnessOf(record, conventions);
  return name !== undefined && (await isAbsent(name)) ? { ...record, lacksWitness: true } : record;
}

export function witnessOf<R>(record: R, conventions: readonly Convention<R>[]): Text | undefined {
  for (const convention of conventions) {
    const name = convention.witness?.(record);
    if (name !== undefined) return name;
  }
  return undefined;
}
