/** Parses an env file. dotenv and `util.parseEnv` lose the quotes, which decide whether a value is expanded. */
import type { Environment } from '../../domain/env.ts';
import { interpolate } from './interpolation.ts';

export interface EnvFileContext {
  /** The variables of earlier files. Those of the text take precedence. */
  readonly earlier?: Environment;
  readonly report?: (line: number, message: string) => void;
}

const quoted = (quote: string): string =>
  String.raw`${quote}([^${quote}\\]*(?:\\[^][^${quote}\\]*)*)${quote}`;
/** As in dotenv, back quotes are quotes, and a line that is no assignment is skipped. */
const assignment = new RegExp(
  String.raw`^[ \t]*(?:export[ \t]+)?([\p{L}\p{N}_.[\]-]+)[ \t]*[=:]` +
    String.raw`(?:[ \t]*(?:${quoted("'")}|${quoted('"')}|\x60([^\x60\n]*)\x60)|([^\n]*))`,
  'gmu',
);
const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  $: '$$',
  '"': '"',
  '\\': '\\',
};

/**
 * As Docker Compose does.
 * @param env resolves references, before the variables of the text do
 */
export function parseEnvFile(
  source: string,
  env: Environment,
  { earlier = {}, report }: EnvFileContext = {},
): Environment {
  const text = source.replaceAll(/\r\n?/g, '\n');
  const own = new Map<string, string>();
  const lookUp = (name: string): string | undefined =>
    valueIn(env, name) ?? own.get(name) ?? valueIn(earlier, name);
  let [line, counted] = [1, 0];
  for (const match of text.matchAll(assignment)) {
    const [, name = '', single, double, backQuoted, bare = ''] = match;
    line += text.slice(counted, match.index).split('\n').length - 1;
    counted = match.index;
    const template =
      double === undefined
        ? (backQuoted ?? bare.replace(/[ \t]#.*/s, '').trim())
        : unescaped(double);
    const value =
      single?.replaceAll(/\\[^]/g, (pair) => (pair === "\\'" ? "'" : pair)) ??
      interpolate(template, lookUp, (message) => report?.(line, `${name}: ${message}`));
    own.set(name, value);
  }
  return Object.fromEntries(own);
}

/**
 * What a program may read itself: dotenv libraries also expand single quotes and later variables. In an
 * unquoted value, that of Node.js begins a comment at any `#`, and the others only after a space.
 * @returns the variables in each of these readings
 */
export function dotenvReadings(source: string, env: Environment): readonly Environment[] {
  return literalReadings(source).map((own) => {
    const known = new Map(Object.entries({ ...own, ...env }));
    const expanded = (value = ''): string => interpolate(value, (other) => known.get(other));
    return Object.fromEntries(Object.entries(own).map(([name, value]) => [name, expanded(value)]));
  });
}

/** Both readings of `#`, by a library that expands no `$`. */
export function literalReadings(source: string): readonly Environment[] {
  const assignments = [...source.replaceAll(/\r\n?/g, '\n').matchAll(assignment)];
  return [/#.*/s, /[ \t]#.*/s].map((comment) =>
    Object.fromEntries(
      assignments.map(([, name = '', single, double, backQuoted, bare = '']) => [
        name,
        single ?? double ?? backQuoted ?? bare.replace(comment, '').trim(),
      ]),
    ),
  );
}

function valueIn(variables: Environment, name: string): string | undefined {
  return Object.hasOwn(variables, name) ? variables[name] : undefined;
}

function unescaped(text: string): string {
  return text.replaceAll(/\\(?:0([0-3][0-7]{2})|([^]))/g, (whole, octal?: string, char = '') =>
    octal === undefined
      ? (escapes[String(char)] ?? whole)
      : String.fromCharCode(parseInt(octal, 8)),
  );
}
