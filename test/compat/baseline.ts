/** Compares output with the released version's. Every recorded line must remain; new ones are allowed. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { fixtures, recordFrom, type Result } from './workspace.ts';

/** Selects, by JSON path, the fields whose values are compared. Other fields are compared by type. */
export const allValues = /^/;
/** Excludes the result of sampling a lock, which depends on timing. */
const codes = /^(?!\.sample\.).*\.(?:schemaVersion|kind|outcome|convention|executed)$/;

export function expectLines(name: string, lines: readonly string[]): void {
  const file = join(fixtures, 'expected', `${name}.txt`);
  const actual = new Set(lines);
  if (recordFrom !== undefined) writeFileSync(file, `${[...actual].sort().join('\n')}\n`);
  const released = readFileSync(file, 'utf8').trimEnd().split('\n');
  expect(
    released.filter((line) => !actual.has(line)),
    `missing from ${name}`,
  ).toEqual([]);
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
