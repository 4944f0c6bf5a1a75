/** One line of a history by its schema, which knows precisely what is wrong with it. */
import type { z } from 'zod';
import { InputFileError } from '../../domain/errors.ts';
import type { HistoryHeader } from '../../domain/run/event.ts';
import { nearestName } from '../../domain/nearest.ts';
import { lineSchemas, type EventKind, type LineKind, type RawEvent } from './history-schema.ts';
import { failAt, type Line } from './history-line.ts';

const eventSchemas: Readonly<Record<EventKind, z.ZodType<RawEvent>>> = lineSchemas;
const eventKinds = ['invoke', 'complete', 'notice', 'fault', 'observation'] as const;

export function parseHeader(line: Line): HistoryHeader {
  const value = parseJson(line);
  const kind = kindOf(value);
  if (kind !== 'header') {
    failAt(line, 'kind', 'no-header', 'the first line is not a header', {
      hint: '{"schemaVersion":1,"kind":"header","clock":"NAME"} comes first; see --schema',
    });
  }
  return validate(lineSchemas.header, 'header', value, line);
}

export function parseEvent(line: Line): RawEvent {
  const value = parseJson(line);
  const kind = kindOf(value);
  const known = eventKinds.find((one) => one === kind);
  if (known === undefined) {
    const near = kind === undefined ? undefined : nearestName(kind, eventKinds);
    failAt(line, 'kind', 'unknown-kind', kindMessage(kind), {
      hint: near === undefined ? `known: ${eventKinds.join(', ')}` : `did you mean "${near}"?`,
    });
  }
  return validate(eventSchemas[known], known, value, line);
}

function kindMessage(kind: string | undefined): string {
  if (kind === 'header') return 'a second header: one file is one history';
  return kind === undefined ? 'the event has no kind' : `unknown kind "${kind}"`;
}

function kindOf(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null || !('kind' in value)) return undefined;
  return typeof value.kind === 'string' ? value.kind : undefined;
}

function parseJson(line: Line): unknown {
  const value = parseText(line);
  const twice = repeatedKey(line.text);
  if (twice === undefined) return value;
  throw new InputFileError(
    `${twice.key} stands there twice`,
    { file: line.file, line: line.number, column: twice.at + 1 },
    { code: 'bad-history-line', hint: 'which of the two counts is not known: leave one out' },
  );
}

/** The first key that its object has already, as it is written. The text is JSON. */
function repeatedKey(text: string): { readonly key: string; readonly at: number } | undefined {
  const objects: Set<unknown>[] = [];
  const marks = /[{}"]/g;
  for (let mark = marks.exec(text); mark !== null; mark = marks.exec(text)) {
    if (mark[0] === '{') objects.push(new Set());
    if (mark[0] === '}') objects.pop();
    if (mark[0] !== '"') continue;
    const at = mark.index;
    const end = endOfString(text, at);
    marks.lastIndex = end;
    colon.lastIndex = end;
    if (!colon.test(text)) continue;
    const key = text.slice(at, end);
    // One key may be written in several ways.
    const name: unknown = JSON.parse(key);
    const keys = objects.at(-1);
    if (keys?.has(name) === true) return { key, at };
    keys?.add(name);
  }
  return undefined;
}

const colon = /\s*:/y;

/** Where the string that begins at `from` is over. By hand: an expression runs out of stack on a long one. */
function endOfString(text: string, from: number): number {
  let at = from + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at + 1;
}

function parseText(line: Line): unknown {
  try {
    return JSON.parse(line.text);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const cut = line.unfinished;
    throw new InputFileError(
      cut ? 'the history is cut off in its last line' : 'this line is not JSON',
      { file: line.file, line: line.number, column: syntaxColumn(reason, line.text) },
      {
        code: cut ? 'history-cut-off' : 'bad-history-line',
        hint: cut
          ? 'its writer ended early: what followed is not known, so nothing can be judged'
          : 'one JSON object a line; see --schema',
        cause: error,
      },
    );
  }
}

function syntaxColumn(reason: string, text: string): number {
  const position = /position (\d+)/.exec(reason)?.[1];
  return position === undefined ? text.length + 1 : Number(position) + 1;
}

function validate<Value>(
  schema: z.ZodType<Value>,
  kind: LineKind,
  value: unknown,
  line: Line,
): Value {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const { issues } = parsed.error;
  // A misspelt field is also a missing one: the misspelling is the more helpful of the two.
  const stranger = issues.find(({ code }) => code === 'unrecognized_keys');
  if (stranger?.code === 'unrecognized_keys') {
    const key = stranger.keys[0] ?? '';
    const fields = Object.keys(lineSchemas[kind].shape);
    const near = nearestName(key, fields);
    failAt(line, key, 'unknown-field', `unknown field "${key}" of a ${kind} event`, {
      hint: near === undefined ? `known: ${fields.join(', ')}` : `did you mean "${near}"?`,
    });
  }
  const issue = issues[0];
  const field = String(issue?.path[0] ?? '');
  failAt(line, field, 'bad-history-line', `${field || 'event'}: ${issue?.message ?? 'is wrong'}`, {
    hint: `see --schema, kind "${kind}"`,
  });
}
