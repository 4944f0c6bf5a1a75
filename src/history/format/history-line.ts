/** A history line with its position, for error messages. */
import { InputFileError } from '../../domain/errors.ts';

export interface Line {
  readonly text: string;
  readonly file: string;
  /** 1-based. */
  readonly number: number;
  /** The last line, and no line break after it. */
  readonly unfinished: boolean;
}

/** Throws at the place where `field` stands in the line, or at the line's begin. */
export function failAt(
  line: Line,
  field: string,
  code: string,
  message: string,
  details: { readonly hint: string },
): never {
  const at = line.text.indexOf(JSON.stringify(field));
  const position = { file: line.file, line: line.number, column: Math.max(0, at) + 1 };
  throw new InputFileError(message, position, { code, ...details });
}
