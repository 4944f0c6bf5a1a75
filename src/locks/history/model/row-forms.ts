/**
 * Rows with the same fields and enum values (kind, action, outcome …) share a form. The form stores
 * the enum values and field offsets, so a row contains only a form number and its other values.
 */
import { fieldNames, fieldTypes, words, type FieldType } from './event-fields.ts';

/** Field slots per form: a power of two greater than the number of fields. */
export const formWidth = 64;

/** The fields of a row, as a bit set. The bits do not fit in one number. */
export class FieldSet {
  low = 0;
  high = 0;

  add(field: number): void {
    if (field < 30) this.low |= 1 << field;
    else this.high |= 1 << (field - 30);
  }

  has(field: number): boolean {
    return ((field < 30 ? this.low >> field : this.high >> (field - 30)) & 1) === 1;
  }
}

/** Greater than the ID of every enum value. */
const wordRange = Object.values(words).flat().length + 1;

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
  /** Form numbers, by the low bits of the fields, and then by the high bits and the enum values. */
  readonly #numbers = new Map<number, Map<number, number>>();

  /** Returns the form of a drafted row. `draft` has two numbers per field. */
  draftedAs(present: FieldSet, draft: Int32Array): number {
    let key = present.high;
    for (const field of wordFields)
      key = key * wordRange + (present.has(field) ? (draft[2 * field] ?? 0) : 0);
    const numbers = this.#numbers.get(present.low) ?? new Map<number, number>();
    const known = numbers.get(key);
    if (known !== undefined) return known;
    const number = this.sources.length;
    this.#numbers.set(present.low, numbers.set(key, number));
    this.#place(present, draft, number * formWidth);
    return number;
  }

  #place(present: FieldSet, draft: Int32Array, begin: number): void {
    if (begin + formWidth > this.places.length) {
      const places = new Int32Array(2 * this.places.length);
      places.set(this.places);
      this.places = places;
    }
    const sources: number[] = [];
    fieldTypes.forEach((type, field) => {
      if (!present.has(field)) return;
      // A row's first cell is its form number.
      const place = sources.length + 1;
      if (type === 'word') this.places[begin + field] = -(draft[2 * field] ?? 0);
      else {
        this.places[begin + field] = place;
        sources.push(2 * field);
        if (long.has(type)) sources.push(2 * field + 1);
      }
    });
    this.sources.push(Int32Array.from(sources));
  }
}
