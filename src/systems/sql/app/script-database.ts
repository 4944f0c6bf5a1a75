/** Finds the database that SQL scripts create for themselves, so that the program can be given it. */
import { TargetError } from '../../../base/domain/errors.ts';
import type { Statement } from './script.ts';

const fillsDatabase =
  /^(?:(?:create|alter)(?!\s+(?:or\s+replace\s+)?(?:database|user|role|tablespace|system)\b)|insert|replace|update|copy)\b/i;

/**
 * @param scripts all that run on a temporary server, in order
 * @param reserved the databases of the server itself
 * @returns the first database that they fill, if they select it and never fill that of `url` by name
 */
export function scriptDatabase(
  url: string,
  scripts: readonly Iterable<Statement>[],
  reserved: RegExp,
): string | undefined {
  const filled = new Set<string | undefined>();
  try {
    for (const script of scripts) {
      let selected: string | undefined;
      for (const { text, database } of script) {
        if (database?.action === 'select') selected = database.name;
        else if (database === undefined && fillsDatabase.test(text)) filled.add(selected);
      }
    }
  } catch (error) {
    // The step reports this when it runs.
    if (!(error instanceof TargetError)) throw error;
  }
  const [first] = [...filled].filter((name) => !reserved.test(name ?? ''));
  return filled.has(new URL(url).pathname.slice(1)) ? undefined : first;
}
