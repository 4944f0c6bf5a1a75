/**
 * Rows with the same fields and enum values (kind, action, outcome …) share a form. The form stores
 * the enum values and field offsets, so a row contains only a form number and its other values.
 */
import { fieldNames, fieldTypes, highBit, lowBit, type FieldType } from './event-fields.ts';

/** Field slots per form: a power of two greater than the number of fields. */
export const formWidth = 64;

/** The data that identifies a form. */
interface FormFields {
  /** A bit set of the fields present. */
  readonly low: number;
  readonly high: number;
  /** The enum value's ID for each of `wordFields`, or 0 if absent. */
  readonly words: readonly number[];
}

/** Types that occupy two cells. */
const long: ReadonlySet<FieldType | undefined> = new Set(['instant', 'decimal'] as const);
const wordFields = fieldNames.flatMap((_, field) => (fieldTypes[field] === 'word' ? [field] : []));

export class RowForms {
  /**
   * Indexed by `form * formWidth + field`. A positive entry is an offset in the row, a negative
   * entry is a negated enum ID, and 0 means that the field is absent.
   */
  places: Int32Array = new Int32Array(16 * formWidth);
  /** By form: the draft index from which each cell is copied. */
  readonly sources: Int32Array[] = [];
  readonly #numbers = new Map<string, number>();

  /** Returns the form of a drafted row. `draft` has two numbers per field. */
  draftedAs(low: number, high: number, draft: Int32Array): number {
    const words = wordFields.map((field) =>
      has({ low, high }, field) ? (draft[2 * field] ?? 0) : 0,
    );
    return this.#numberOf({ low, high, words });
  }

  #numberOf(form: FormFields): number {
    const key = `${form.low} ${form.high} ${form.words.join(' ')}`;
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.#numbers.size;
    this.#numbers.set(key, number);
    this.#place(form, number * formWidth);
    return number;
  }

  #place(form: FormFields, begin: number): void {
    if (begin + formWidth > this.places.length) {
      const places = new Int32Array(2 * this.places.length);
      places.set(this.places);
      this.places = places;
    }
    const sources: number[] = [];
    fieldTypes.forEach((type, field) => {
      if (!has(form, field)) return;
      // A row's first cell is its form number.
      const place = sources.length + 1;
      if (type === 'word')
        this.places[begin + field] = -(form.words[wordFields.indexOf(field)] ?? 0);
      else {
        this.places[begin + field] = place;
        sources.push(2 * field);
        if (long.has(type)) sources.push(2 * field + 1);
      }
    });
    this.sources.push(Int32Array.from(sources));
  }
}

function has({ low, high }: Pick<FormFields, 'low' | 'high'>, field: number): boolean {
  return ((low & lowBit(field)) | (high & highBit(field))) !== 0;
}
