/** A history line with its position, for error messages. */
import { InputFileError } from '../../../base/domain/errors.ts';

export interface HistoryLine {
  readonly text: string;
  readonly file: string;
  /** 1-based. */
  readonly number: number;
  /** True for a last line without a line break. */
  readonly unfinished: boolean;
}

/** Throws an error at the position of `field`, or else at the start of the line. */
export function failAt(
  line: HistoryLine,
  field: string,
  code: string,
  message: string,
  details: { readonly hint: string },
): never {
  const at = line.text.indexOf(JSON.stringify(field));
  const position = { file: line.file, line: line.number, column: Math.max(0, at) + 1 };
  throw new InputFileError(message, position, { code, ...details });
}
