/**
 * Key and value templates with literal text and named captures, such as `acme:<name>:lock`. Keys
 * are attacker-controlled, so templates match in one pass without the backtracking of regular
 * expressions.
 */
import { parseText, type Text } from '../../../base/domain/text.ts';

export interface Template {
  /** The original text. */
  readonly source: string;
  /** Captures are never adjacent. */
  readonly parts: readonly TemplatePart[];
  /** Names of the captures, in order. */
  readonly captures: readonly string[];
}

type TemplatePart = { readonly text: string } | { readonly capture: string };

export type Captures = ReadonlyMap<string, Text>;

/** A template or a parse error. */
export type ParsedTemplate =
  | { readonly ok: true; readonly template: Template }
  | { readonly ok: false; readonly why: string };

const pieces = /\\<|<([^<>]*)>|[<>]|[^<>\\]+|\\/g;
const captureName = /^[a-z][a-z0-9-]{0,30}$/;

/** Parses a template. A capture is a lowercase word in angle brackets. `\<` is a literal `<`. */
export function parseTemplate(text: string): ParsedTemplate {
  const parts: TemplatePart[] = [];
  let literal = '';
  const flush = (): void => {
    if (literal !== '') parts.push({ text: parseText(literal) });
    literal = '';
  };
  for (const [piece, name] of text.matchAll(pieces)) {
    if (name === undefined) {
      if (piece === '<')
        return bad('a placeholder is missing its closing ">"; write a literal "<" as "\\<"');
      literal += piece === '\\<' ? '<' : piece;
      continue;
    }
    if (!captureName.test(name)) {
      return bad(`"<${name}>" is not a valid placeholder; use a lower-case word, such as <name>`);
    }
    flush();
    parts.push({ capture: name });
  }
  flush();
  return checked(text, parts);
}

function checked(source: string, parts: readonly TemplatePart[]): ParsedTemplate {
  const captures = parts.flatMap((part) => ('capture' in part ? [part.capture] : []));
  const twice = captures.find((name, at) => captures.indexOf(name) !== at);
  if (twice !== undefined) return bad(`the placeholder <${twice}> appears twice; rename one`);
  const touching = parts.findIndex((part, at) => {
    const next = parts[at + 1];
    return 'capture' in part && next !== undefined && 'capture' in next;
  });
  if (touching !== -1) {
    return bad('two placeholders are adjacent; put a separator between them');
  }
  return { ok: true, template: { source, parts, captures } };
}

function bad(why: string): ParsedTemplate {
  return { ok: false, why };
}

/**
 * Returns the captures, or undefined if `text` does not match. Captures are non-empty and
 * non-greedy, except that the last takes the rest.
 */
export function matchTemplate({ parts }: Template, text: Text): Captures | undefined {
  const found = new Map<string, Text>();
  let at = 0;
  let open: string | undefined;
  for (const [index, part] of parts.entries()) {
    if ('capture' in part) {
      open = part.capture;
      continue;
    }
    const start = startOf(text, part.text, {
      at,
      anchored: open === undefined,
      last: index === parts.length - 1,
    });
    if (start === undefined) return undefined;
    if (open !== undefined) found.set(open, parseText(text.slice(at, start)));
    open = undefined;
    at = start + part.text.length;
  }
  if (open === undefined) return at === text.length ? found : undefined;
  if (at >= text.length) return undefined;
  return found.set(open, parseText(text.slice(at)));
}

/** Finds the literal at `at`, at the end of the text, or at its next occurrence after `at`. */
function startOf(
  text: Text,
  literal: string,
  how: { readonly at: number; readonly anchored: boolean; readonly last: boolean },
): number | undefined {
  if (how.anchored) return text.startsWith(literal, how.at) ? how.at : undefined;
  const from = how.at + 1;
  if (how.last) {
    const start = text.length - literal.length;
    return start >= from && text.endsWith(literal) ? start : undefined;
  }
  const start = text.indexOf(literal, from);
  return start === -1 ? undefined : start;
}

/** Substitutes the captures. Returns undefined if one is missing. */
export function fillTemplate({ parts }: Template, captures: Captures): Text | undefined {
  let out = '';
  for (const part of parts) {
    const piece = 'capture' in part ? captures.get(part.capture) : part.text;
    if (piece === undefined) return undefined;
    out += piece;
  }
  return parseText(out);
}
