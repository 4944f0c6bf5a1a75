/** Compares output with that of each release. Every recorded line must remain; new ones are allowed. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { fixtures, recordFrom, type Result } from './workspace.ts';

/** Selects, by JSON path, the fields whose values are compared. Other fields are compared by type. */
export const allValues = /^/;
/** Excludes the result of sampling a lock, which depends on timing. */
const codes = /^(?!\.sample\.).*\.(?:schemaVersion|kind|outcome|convention|executed)$/;

const expected = join(fixtures, 'expected');
const releases = readdirSync(expected);

function linesOf(release: string, name: string): readonly string[] {
  const file = join(expected, release, `${name}.txt`);
  return existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : [];
}

export function expectLines(name: string, lines: readonly string[]): void {
  if (recordFrom !== undefined) {
    record(recordFrom, name, lines);
    return;
  }
  const actual = new Set(lines);
  const released = releases.flatMap((release) => linesOf(release, name));
  expect(released, `no release has recorded ${name}`).not.toEqual([]);
  expect(
    released.filter((line) => !actual.has(line)),
    `missing from ${name}`,
  ).toEqual([]);
}

/** Saves the lines that no other release has. */
function record(program: string, name: string, lines: readonly string[]): void {
  const manifest = readFileSync(join(program, '../../package.json'), 'utf8');
  const { version } = JSON.parse(manifest) as { version: string };
  const known = new Set(releases.flatMap((one) => (one === version ? [] : linesOf(one, name))));
  const added = [...new Set(lines)].filter((line) => !known.has(line)).sort();
  if (added.length === 0) return;
  mkdirSync(join(expected, version), { recursive: true });
  writeFileSync(join(expected, version, `${name}.txt`), `${added.join('\n')}\n`);
}

/** Checks the exit code and the JSON or JSON Lines on stdout. */
export function expectJson(name: string, result: Result, code: number, values = codes): void {
  expect(result.code, result.stderr + result.stdout).toBe(code);
  const documents = result.stdout.trim().split(/\n(?=\{)/);
  expectLines(
    name,
    documents.flatMap((text) => flatten(JSON.parse(text), '', values)),
  );
}

export function flatten(value: unknown, path: string, values: RegExp): readonly string[] {
  if (typeof value !== 'object' || value === null) {
    const isProse = typeof value === 'string' && (!/^\S+$/.test(value) || proseFields.test(path));
    const byType = `${path}: ${value === null ? 'null' : typeof value}`;
    return isProse || !values.test(path)
      ? [byType]
      : strongest(`${path} = ${JSON.stringify(value)}`, byType);
  }
  const lines = Array.isArray(value)
    ? value.flatMap((item) => flatten(item, `${path}[${messageType(item)}]`, values))
    : Object.entries(value).flatMap(([key, item]) => flatten(item, `${path}.${key}`, values));
  const container = `${path}: ${Array.isArray(value) ? 'array' : 'object'}`;
  return lines.length > 0 && recordFrom !== undefined ? lines : [container, ...lines];
}

const proseFields = /\.(?:title|text|note|description|found|wanted)$/;

/** A baseline needs only the more specific line. Current output may satisfy either. */
function strongest(specific: string, general: string): readonly string[] {
  return recordFrom === undefined ? [specific, general] : [specific];
}

/** Distinguishes the alternatives of a JSON Schema. */
function messageType(item: unknown): string {
  const { properties = {} } = (item ?? {}) as { properties?: Record<string, { const?: string }> };
  return (properties.type ?? properties.kind)?.const ?? '';
}
