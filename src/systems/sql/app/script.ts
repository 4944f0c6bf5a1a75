/** Splits an SQL script into statements, as psql and the mysql client do, and locates their errors. */
import { errorMessage, TargetError } from '../../../base/domain/errors.ts';

export interface Statement {
  /** Without leading comments and the delimiter. */
  readonly text: string;
  /** Counted from 1. */
  readonly line: number;
  /** Set if it acts on a whole database. */
  readonly database?: DatabaseAction | undefined;
}

export interface DatabaseAction {
  readonly action: 'create' | 'drop' | 'select';
  readonly name: string;
}

export interface ScriptSyntax {
  /** Sticky. Whitespace and comments before a statement. */
  readonly blank: RegExp;
  /** The source of a pattern for strings and comments, in which a delimiter has no effect. */
  readonly opaque: string;
}

export class SqlScript {
  readonly #text: string;
  readonly #syntax: ScriptSyntax;
  #offset = 0;
  #line = 1;

  constructor(text: string, syntax: ScriptSyntax) {
    this.#text = text;
    this.#syntax = syntax;
  }

  /** Skips to the next statement. @returns its line, or undefined at the end */
  next(): number | undefined {
    while (this.take(this.#syntax.blank) !== undefined);
    return this.#offset < this.#text.length ? this.#line : undefined;
  }

  /** Consumes a match of a sticky pattern. */
  take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#offset;
    const match = pattern.exec(this.#text) ?? undefined;
    if (match !== undefined) this.#advance(match[0].length);
    return match;
  }

  /** Consumes the text up to and including a match of a global pattern. @returns the text before it */
  takeUntil(end: RegExp): string {
    end.lastIndex = this.#offset;
    const match = end.exec(this.#text);
    const text = this.#text.slice(this.#offset, match?.index);
    this.#advance(text.length + (match?.[0].length ?? 0));
    return text;
  }

  /** @param isComplete whether a delimiter after this text ends the statement */
  takeStatement(delimiter: string, isComplete: (text: string) => boolean = () => true): string {
    const escaped = delimiter.replaceAll(/\W/g, '\\$&');
    const tokens = new RegExp(`(?<end>${escaped})|${this.#syntax.opaque}|[()]`, 'g');
    tokens.lastIndex = this.#offset;
    let depth = 0;
    let end = this.#text.length;
    for (const { 0: token, index, groups } of this.#text.matchAll(tokens)) {
      depth += Number(token === '(') - Number(token === ')');
      if (groups?.['end'] === undefined || depth > 0) continue;
      if (!isComplete(this.#text.slice(this.#offset, index))) continue;
      end = index;
      break;
    }
    const text = this.#text.slice(this.#offset, end);
    this.#advance(text.length + delimiter.length);
    return text;
  }

  #advance(length: number): void {
    this.#line += lineBreaksIn(this.#text.slice(this.#offset, this.#offset + length));
    this.#offset += length;
  }
}

export function lineBreaksIn(text: string): number {
  return text.split('\n').length - 1;
}

/** The message of such an error begins with `line N: `. */
export function errorAt(line: number, cause: unknown): TargetError {
  const reason = errorMessage(cause);
  return new TargetError(`line ${line}: ${reason}`, { code: 'sql-failed', cause });
}
