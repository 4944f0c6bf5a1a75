/** What a server of the user holds, in each database that the user's code can reach. */
import { expectedError } from '../../base/domain/errors.ts';

/** The time limit for counting one database. */
export const countWithinMs = 10_000;
/** Stands for every database that the URL does not select. */
export const otherDatabases = '*';

/** The user's code that will write to a server. */
export interface Writers {
  /** The SQL that fencepost sends to this server. */
  readonly scripts: readonly string[];
  /** The command lines of steps, which connect to the server themselves. */
  readonly commands: readonly string[];
  /** The text of the files that those commands name. */
  readonly commandFiles: readonly string[];
  /** The command lines of the program, and the text of the files that they name. */
  readonly program: readonly string[];
}

export interface RecordCount {
  readonly count: number;
  /** Counting stopped early, because there are more than `manyRecords`. */
  readonly isLowerBound?: boolean;
  /** Why some records could not be counted. */
  readonly gap?: string | undefined;
}

export interface DatabaseContents extends RecordCount {
  /** Empty if the system has no databases. */
  readonly database: string;
  /**
   * - `url`: the URL selects it
   * - `shared`: a command for the whole server can change it
   * - `named`: the user's code selects it by name
   */
  readonly reach: 'url' | 'shared' | 'named';
  readonly unit: 'key' | 'node' | 'row';
}

/** Only reads, with a bounded number of requests. */
export type ReadContents = (writers: Writers) => Promise<readonly DatabaseContents[]>;

/** For `catch`: a count that failed is not a count of zero. */
export function notCounted(error: unknown): RecordCount {
  return { count: 0, gap: expectedError(error).message };
}
