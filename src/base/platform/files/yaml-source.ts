/**
 * Parses hand-written YAML 1.2 and rejects ambiguous syntax. Tracks each value's line and column
 * for error messages.
 */
import {
  isAlias,
  isCollection,
  isSeq,
  isMap,
  isScalar,
  LineCounter,
  parseDocument,
  type Document,
  type Pair,
} from 'yaml';
import { InputFileError, type SourcePosition } from '../../domain/errors.ts';
import { maxYamlBytes } from './bounded-text.ts';
import { yamlErrors, type YamlDialect } from './yaml-errors.ts';

export type Path = readonly PropertyKey[];

/** Settings for one file format. */
export interface FileKind extends YamlDialect {
  /** Code of its errors, such as `bad-scenario`. */
  readonly code: string;
  /** What an error means for the command: `nothing was run`. */
  readonly consequence: string;
}

export interface FileProblem {
  /** The location in the document. Falls back to the nearest existing parent. */
  readonly path: Path;
  /** Points to the key of the last path part instead of its value. */
  readonly atKey?: boolean;
  readonly message: string;
  readonly hint?: string | undefined;
}

export interface YamlSource {
  /** Plain objects, arrays, strings, numbers, booleans. */
  readonly value: unknown;
  positionOf(path: Path, atKey?: boolean): SourcePosition;
  /** A number or boolean as it is written in the file. Undefined for other values. */
  typedText(path: Path): string | undefined;
  /** The lines of a scalar as they are written, before YAML joins any of them. */
  writtenLines(path: Path): readonly string[];
}

/** More errors than this usually mean that it is the wrong file. */
const maxListedErrors = 50;

/**
 * Parses one document.
 * @throws {InputFileError} for invalid YAML, duplicate keys, anchors, tags, and plain scalars that
 * YAML 1.1 and 1.2 read differently
 */
export function readYaml(text: string, file: string, kind: FileKind): YamlSource {
  const start: SourcePosition = { file, line: 1, column: 1 };
  if (Buffer.byteLength(text) > maxYamlBytes) {
    throw new InputFileError(`the file is larger than ${maxYamlBytes / 1024} KiB`, start, {
      code: kind.code,
    });
  }
  const lines = new LineCounter();
  const document = parseDocument(text, {
    lineCounter: lines,
    version: '1.2',
    // The check of the library takes quadratic time, so `yamlErrors` has its own.
    uniqueKeys: false,
    merge: kind.likeCompose === true,
    prettyErrors: false,
  });
  const at = (offset: number): SourcePosition => {
    const { line, col } = lines.linePos(offset);
    return { file, line: Math.max(line, 1), column: Math.max(col, 1) };
  };
  const source = {
    positionOf: (path: Path, atKey = false) =>
      at(offsetOf(document, writtenPath(document, path), atKey)),
    typedText(path: Path) {
      const node = nodeAt(document, document.contents, path);
      const isTyped = isScalar(node) && ['number', 'boolean'].includes(typeof node.value);
      return isTyped ? node.source : undefined;
    },
    writtenLines(path: Path) {
      const node = nodeAt(document, document.contents, path);
      return isScalar(node) && node.range
        ? text.slice(node.range[0], node.range[1]).split('\n')
        : [];
    },
  };
  const errors = yamlErrors(document, text, kind);
  if (errors.length > 0) {
    throw joinErrors(
      errors.map(({ offset, ...error }) => ({ ...error, position: at(offset) })),
      kind,
    );
  }
  try {
    return { ...source, value: document.toJS() };
  } catch (error) {
    // Too many aliases, or `<<` with something other than a map.
    const message = `not valid YAML: ${error instanceof Error ? error.message : ''}`;
    throw joinErrors([{ position: start, message, hint: 'repeat the value instead' }], kind);
  }
}

/** Follows aliases and `<<`. */
function nodeAt(document: Document, from: unknown, path: Path): unknown {
  const node = isAlias(from) ? from.resolve(document) : from;
  if (path.length === 0) return node;
  if (!isCollection(node)) return undefined;
  const pairs = isMap(node) ? node.items : [];
  const own: unknown = findPair(pairs, path[0])?.value ?? node.get(path[0], true);
  if (own !== undefined) return nodeAt(document, own, path.slice(1));
  return pairs
    .filter(({ key }) => isScalar(key) && key.source === '<<')
    .flatMap(({ value }) => (isSeq(value) ? value.items : value))
    .map((map) => nodeAt(document, map, path))
    .find((one) => one !== undefined);
}

/** A single value may stand for a list of one. */
function writtenPath(document: Document, path: Path): Path {
  const written: PropertyKey[] = [];
  for (const key of path) if (key !== 0 || isSeq(document.getIn(written, true))) written.push(key);
  return written;
}

function offsetOf(document: Document, path: Path, atKey: boolean): number {
  for (let length = path.length; length > 0; length -= 1) {
    const parent: unknown = document.getIn(path.slice(0, length - 1), true);
    const pair = isMap(parent) ? findPair(parent.items, path[length - 1]) : undefined;
    if (pair !== undefined && (atKey || length < path.length)) return startOf(pair.key);
    const node: unknown = document.getIn(path.slice(0, length), true);
    if (node !== undefined && node !== null) return startOf(node);
    if (pair !== undefined) return startOf(pair.key);
  }
  return document.contents?.range?.[0] ?? 0;
}

function findPair(items: readonly Pair[], key: PropertyKey | undefined): Pair | undefined {
  return items.find(({ key: node }) => isScalar(node) && String(node.value) === String(key));
}

function startOf(node: unknown): number {
  if (typeof node !== 'object' || node === null || !('range' in node)) return 0;
  const range: unknown = node.range;
  return Array.isArray(range) && typeof range[0] === 'number' ? range[0] : 0;
}

/**
 * Combines problems into one error. The first is the headline, and the rest follow one per line.
 */
export function joinErrors(
  problems: readonly {
    readonly position: SourcePosition;
    readonly message: string;
    readonly hint?: string | undefined;
  }[],
  kind: FileKind,
  count = problems.length,
): InputFileError {
  const sorted = [...problems].sort(
    (a, b) => a.position.line - b.position.line || a.position.column - b.position.column,
  );
  const [first, ...rest] = sorted.slice(0, maxListedErrors);
  const position = first?.position ?? { file: '', line: 1, column: 1 };
  const more = rest.map(
    ({ position: { file, line, column }, message, hint }) =>
      `\n${file}:${line}:${column}: ${message}${hint === undefined ? '' : ` (${hint})`}`,
  );
  const headline =
    rest.length > 0 && first?.hint !== undefined
      ? `${first.message} (${first.hint})`
      : (first?.message ?? 'bad file');
  const listed = count > maxListedErrors ? `, of which ${maxListedErrors} are listed` : '';
  const hint = count === 1 ? first?.hint : `${count} errors${listed}; ${kind.consequence}`;
  return new InputFileError(headline + more.join(''), position, {
    code: kind.code,
    hint,
  });
}

/** Throws one error that lists all problems, if there are any. */
export function throwProblems(
  problems: readonly FileProblem[],
  source: YamlSource,
  kind: FileKind,
): void {
  if (problems.length > 0) throw problemsError(problems, source, kind);
}

export function problemsError(
  problems: readonly FileProblem[],
  source: YamlSource,
  kind: FileKind,
): InputFileError {
  const located = problems.slice(0, maxListedErrors).map(({ path, atKey, ...problem }) => ({
    ...problem,
    position: source.positionOf(path, atKey),
  }));
  return joinErrors(located, kind, problems.length);
}
