/** Finds syntax errors in a YAML document, and values that YAML parsers read in different ways. */
import {
  isPair,
  isScalar,
  visit,
  type Document,
  type ErrorCode,
  type Node,
  type Scalar,
  type YAMLMap,
  type YAMLSeq,
  type YAMLError,
} from 'yaml';
import { stringToText } from '../../domain/text.ts';

interface Explanation {
  readonly message: string;
  readonly hint?: string;
}

export interface YamlProblem extends Explanation {
  readonly offset: number;
}

/** What a file format allows although it is ambiguous. */
export interface YamlDialect {
  /** By key, values that are allowed although YAML 1.1 reads them differently. */
  readonly meant?: Readonly<Record<string, string>>;
  /** Allows anchors, aliases, `<<`, and any name under `env`. */
  readonly likeCompose?: true;
}

export function yamlErrors(
  document: Document,
  text: string,
  dialect: YamlDialect,
): readonly YamlProblem[] {
  const [error] = document.errors;
  // Later syntax errors are usually consequences of the first.
  if (error !== undefined) return [pasteError(text) ?? syntaxError(error, text)];
  // With old Mac line ends, a comment in the first line hides the whole file.
  const hidden = document.contents === null ? pasteError(text) : undefined;
  if (hidden !== undefined) return [hidden];
  return [...duplicateKeys(document), ...ambiguities(document, dialect)];
}

function duplicateKeys(document: Document): readonly YamlProblem[] {
  const found: YamlProblem[] = [];
  visit(document, {
    Map(_, { items }) {
      const seen = new Set<unknown>();
      for (const { value, range } of items.map(({ key }) => key).filter(isScalar)) {
        if (seen.has(value))
          found.push({
            offset: range?.[0] ?? 0,
            message: 'duplicate key',
            hint: 'merge their values under one key, or remove one of them',
          });
        seen.add(value);
      }
    },
  });
  return found;
}

const unusualSpace: Explanation = {
  message: 'the line contains non-breaking spaces',
  hint: 'replace them with ordinary spaces',
};
const pasteErrors: readonly (readonly [RegExp, Explanation])[] = [
  [
    /^(?:```|~~~)/m,
    {
      message: 'the file contains a Markdown code fence',
      hint: 'keep only the text between the fence lines',
    },
  ],
  [/^<{7} /m, { message: 'the file contains a merge conflict', hint: 'resolve the conflict' }],
  [
    /^\t[\t ]*[^\s#]/m,
    {
      message: 'YAML does not allow tabs for indentation',
      hint: 'replace the tabs with spaces on every line',
    },
  ],
  [/^ *(?:[\w-]+:|-)?\u00a0/m, unusualSpace],
  [
    /\r(?!\n)/,
    {
      message: 'the line ends with a carriage return only',
      hint: 'save the file with LF or CRLF line endings',
    },
  ],
];

function pasteError(text: string): YamlProblem | undefined {
  return pasteErrors
    .map(([pattern, explanation]) => ({ offset: text.search(pattern), ...explanation }))
    .find(({ offset }) => offset >= 0);
}

const quote = 'put the whole value in quotes';
const leadingStar: Explanation = {
  message: 'a value that starts with * must be quoted',
  hint: quote,
};
const explanations: Partial<Record<ErrorCode, Partial<Explanation>>> = {
  BAD_ALIAS: leadingStar,
  BAD_SCALAR_START: { hint: quote },
  BAD_DQ_ESCAPE: { hint: 'use single quotes for a value that contains backslashes' },
  TAB_AS_INDENT: { hint: 'replace the tabs with spaces on every line' },
  BLOCK_AS_IMPLICIT_KEY: {
    message: 'not valid YAML: unexpected ": " in a value',
    hint: `${quote}, or correct the indentation of the next line`,
  },
  MULTILINE_IMPLICIT_KEY: {
    message: 'not valid YAML: expected "key: value"',
    hint: 'write a colon and a space after the key',
  },
  MULTIPLE_DOCS: {
    message: 'the file contains more than one YAML document',
    hint: 'remove this --- line',
  },
};

function syntaxError({ code, message, pos: [offset] }: YAMLError, text: string): YamlProblem {
  if (offset > 0 && text.startsWith('${', offset - 1)) {
    return {
      offset: offset - 1,
      message: 'a value that contains "${" must be quoted inside { } or [ ]',
      hint: quote,
    };
  }
  const cause = message.startsWith('Implicit map keys') ? 'MULTILINE_IMPLICIT_KEY' : code;
  return { offset, message: `not valid YAML: ${stringToText(message)}`, ...explanations[cause] };
}

/** Words that YAML 1.1 reads as booleans, and numbers it reads in base 8 or 60. */
const ambiguous = /^(?:[yn]|yes|no|on|off|0\d+|\d*_[\d_]*|\d+(?::\d+)+)$/i;

function ambiguities(document: Document, dialect: YamlDialect): readonly YamlProblem[] {
  const found: YamlProblem[] = [];
  const { meant = {}, likeCompose = false } = dialect;
  const add = (node: Node, explanation: Explanation | undefined): void => {
    if (explanation !== undefined) found.push({ offset: node.range?.[0] ?? 0, ...explanation });
  };
  visit(document, {
    Alias(_, node, parents) {
      const target = node.resolve(document);
      if (target === undefined) add(node, leadingStar);
      else if (!likeCompose || parents.includes(target))
        add(node, {
          message: 'YAML aliases (*name) are not allowed',
          hint: 'repeat the value instead',
        });
    },
    Value(role, node, parents) {
      if (
        node.tag !== undefined ||
        (node.anchor !== undefined && !(likeCompose && isAnchor(node)))
      ) {
        add(node, {
          message: 'anchors and tags are not allowed',
          hint: `remove it; if & or ! is part of the text, ${quote}`,
        });
      } else if (isScalar(node) && node.type === 'PLAIN') {
        const isName = likeCompose && role === 'key' && keyOf(parents.at(-3)) === 'env';
        const word = node.source ?? '';
        add(node, wordProblem(word, role === 'key', isName ? word : meant[keyOf(parents.at(-1))]));
      }
    },
  });
  const indentation = found.find(({ message }) => message === unusualSpace.message);
  return indentation === undefined ? found : [indentation];
}

/** `&& make` and `&more` alone would silently lose text. */
function isAnchor(node: Scalar | YAMLMap | YAMLSeq): boolean {
  return /^[\w-]+$/.test(node.anchor ?? '') && !(isScalar(node) && node.value === null);
}

function keyOf(parent: unknown): string {
  return isPair(parent) && isScalar(parent.key) ? String(parent.key.value) : '';
}

function wordProblem(
  word: string,
  isKey: boolean,
  meant: string | undefined,
): Explanation | undefined {
  if (isKey && word.startsWith('\u00a0')) return unusualSpace;
  if (!ambiguous.test(word)) return undefined;
  const typed = typedForm(word);
  if (typeof meant === 'string' && typedForm(meant) === typed) return undefined;
  return {
    message: `"${word}" is ambiguous in YAML`,
    hint:
      isKey || typed === undefined
        ? 'put it in quotes'
        : `write ${typed}, or put it in quotes if it is text`,
  };
}

function typedForm(word: string): string | undefined {
  if (/^[a-z]/i.test(word)) return String(/^(?:y|on)/i.test(word));
  return /^\d[\d_]*$/.test(word) ? String(BigInt(word.replaceAll('_', ''))) : undefined;
}
