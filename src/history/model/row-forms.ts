/**
 * Forms of rows. Rows that have the same fields and the same words (kind, action, outcome …) have one
 * form, which tells the words and where each value lies: a row is but its form's number and its values.
 */
import { fieldNames, fieldTypes, highBit, lowBit, type FieldType } from './event-fields.ts';

/** Places that a form has for fields: a power of two, and more than there are fields. */
export const formWidth = 64;

/** What makes a form, as plain data. */
interface FormFields {
  /** Which fields it has, as bits. */
  readonly low: number;
  readonly high: number;
  /** By `wordFields`: the id of the word, 0 for none. */
  readonly words: readonly number[];
}

/** Their values are longer than one number. */
const long: ReadonlySet<FieldType | undefined> = new Set(['instant', 'decimal'] as const);
const wordFields = fieldNames.flatMap((_, field) => (fieldTypes[field] === 'word' ? [field] : []));

export class RowForms {
  /**
   * By form (times `formWidth`) and field: where in the row its value begins; below 0, the negated id
   * of its word; 0 for a field that these rows do not have.
   */
  places: Int32Array = new Int32Array(16 * formWidth);
  /** By form: where in the draft of a row each number of it comes from. */
  readonly sources: Int32Array[] = [];
  readonly #numbers = new Map<string, number>();

  /** The form of the row that is drafted: two numbers for each field. */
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
      // The first number of a row is that of its form.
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
