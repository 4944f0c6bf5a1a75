/** What the violations of a trial are about: the data that differs, or that an invariant reads. */
import type { ValueDifference } from '../../chaos/model/violation.ts';
import type { RecordedRequest, TrialRecord } from '../record/trial.ts';
import { objectOf, afterName, tasksSuffix } from '../verdict/tables.ts';
import type { Access } from './accesses.ts';

/** How far an access is from the damage. Lower is closer. */
export const distances = { contested: 0, consequence: 3, unrelated: 8 } as const;

export class Focus {
  /** A response, an error or a command shows the violation, so any data may have caused it. */
  readonly isOpen: boolean;
  /** The stored data is correct, and only the responses to `after` differ. */
  readonly isOnlyAfter: boolean;
  readonly #values: readonly ValueDifference[];
  readonly #names: ReadonlySet<string>;
  readonly #requestsMs: ReadonlySet<number | undefined>;

  constructor({ violations }: TrialRecord) {
    const own = violations.filter(({ kind }) => kind !== 'lock');
    this.#values = own.flatMap(({ values = [] }) => values);
    this.#names = new Set(own.flatMap(({ names = [] }) => names));
    this.#requestsMs = new Set(own.flatMap(({ requestsMs = [] }) => requestsMs));
    this.isOnlyAfter = own.every(({ values }) =>
      values?.every(({ on, table }) => on === '' && table === afterName),
    );
    this.isOpen = own.some(({ names, values, kind }) =>
      values === undefined
        ? names === undefined && kind !== 'at-most-once'
        : values.some(({ on }) => on === ''),
    );
  }

  distance({ object, request }: Access): number {
    const values = this.#valuesIn(object, request);
    // The operations raced on a row that both runs have. Differences in other rows are a consequence.
    if (this.#names.has(object) || values.some(({ row }) => row !== undefined))
      return distances.contested;
    const isRepeated = request.repliedMs !== undefined && this.#requestsMs.has(request.repliedMs);
    return values.length > 0 || isRepeated ? distances.consequence : distances.unrelated;
  }

  has(access: Access): boolean {
    return this.distance(access) < distances.unrelated;
  }

  /** Whether a write may change a column that differs, or that an invariant reads. */
  isChangedBy({ object, request, sets }: Access): boolean {
    const columns = this.#valuesIn(object, request).map(
      ({ column }) => column?.toLowerCase().split('.')[0],
    );
    return sets?.some((one) => columns.includes(one) || this.#names.has(one)) ?? true;
  }

  #valuesIn(object: string, { text, sql }: RecordedRequest): readonly ValueDifference[] {
    return this.#values.filter(
      (one) => isValueOf(one, object, sql !== undefined) || one.table === text,
    );
  }
}

export function isValueOf({ on, table }: ValueDifference, object: string, isTable = true): boolean {
  const [name = ''] = table.split(tasksSuffix);
  return on !== '' && (name === object || (isTable && objectOf(name) === object));
}
