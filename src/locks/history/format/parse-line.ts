/** Parses the history lines that the fast reader declines, and reports precise errors. */
import type { z } from 'zod';
import { amount } from '../../../base/domain/amount.ts';
import type { HistoryHeader } from '../../model/history-event.ts';
import { didYouMean } from '../../../base/domain/nearest.ts';
import { describeIssue } from '../../../base/platform/files/schema-errors.ts';
import { isPlainText, resemblesEvent } from './foreign-content.ts';
import { lineSchemas, type LineKind, type RawEvent } from './history-schema.ts';
import { failAt, type HistoryLine } from './history-line.ts';
import { parseJson } from './json-line.ts';
import { LoggerFields, type Fields } from './logger-fields.ts';

const schemas: Readonly<Record<LineKind, z.ZodType<HistoryHeader | RawEvent>>> = lineSchemas;
const kinds = Object.keys(lineSchemas) as readonly LineKind[];

export class LineParser {
  readonly #fields = new LoggerFields();
  #ignoredLines = 0;
  #firstIgnored: HistoryLine | undefined;

  /** Returns undefined for a log line that is unrelated to the history. @throws {InputFileError} */
  parse(line: HistoryLine, needsHeader: boolean): HistoryHeader | RawEvent | undefined {
    const written = Object(isPlainText(line.text) ? {} : parseJson(line)) as Fields;
    const word = typeof written['kind'] === 'string' ? written['kind'] : undefined;
    const kind = kinds.find((one) => one === word);
    if (kind === undefined && !Array.isArray(written) && !resemblesEvent(line.text, word)) {
      this.#ignoredLines += 1;
      this.#firstIgnored ??= line;
      return undefined;
    }
    if (needsHeader && kind !== 'header') failWithoutHeader(line);
    if (kind === undefined) failWithUnknownKind(word, line);
    return validate(kind, this.#fields.convert(written, kind, line), line);
  }

  /** For input without a header. @throws {InputFileError} at the first ignored line, if there is one */
  rejectIgnored(): void {
    if (this.#firstIgnored === undefined) return;
    parseJson(this.#firstIgnored);
    failWithoutHeader(this.#firstIgnored);
  }

  /** Returns notes about what was ignored or converted. @throws {InputFileError} */
  finish(events: number): readonly string[] {
    const notes = this.#fields.finish(events);
    if (this.#firstIgnored === undefined) return notes;
    return [
      ...notes,
      `ignored ${amount(this.#ignoredLines, 'line')} without an event (first: line ${this.#firstIgnored.number})`,
    ];
  }
}

function failWithoutHeader(line: HistoryLine): never {
  failAt(line, 'kind', 'no-header', 'the history does not start with a header', {
    hint: 'add {"schemaVersion":1,"kind":"header","clock":"NAME"} as the first line; see --schema',
  });
}

function failWithUnknownKind(kind: string | undefined, line: HistoryLine): never {
  failAt(
    line,
    'kind',
    'unknown-kind',
    kind === undefined ? 'the event has no kind' : `unknown kind "${kind}"`,
    {
      hint:
        didYouMean(kind ?? '', kinds) ??
        `put the event's fields at the top level, with "kind" set to one of ${kinds.join(', ')}`,
    },
  );
}

function validate(kind: LineKind, fields: Fields, line: HistoryLine): HistoryHeader | RawEvent {
  const parsed = schemas[kind].safeParse(fields);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.flatMap((issue) =>
    describeIssue(issue, schemas[kind], fields, []),
  );
  // A misspelled field is also reported as missing. The misspelling is more helpful.
  const unknown = problems.find(({ atKey }) => atKey === true);
  const {
    path = [],
    message = 'invalid line',
    hint = `see --schema, kind "${kind}"`,
  } = unknown ?? problems[0] ?? {};
  failAt(
    line,
    String(path[0] ?? ''),
    unknown === undefined ? 'bad-history-line' : 'unknown-field',
    message,
    { hint },
  );
}
