/** Restores the numbers and booleans that a program receives as text: `1.10` must not become `1.1`. */
import type { Path, YamlSource } from '../../base/platform/files/yaml-source.ts';
import { rewritten } from './spellings.ts';

const textMaps = /^(?:env|headers|form)$/;
const bodies =
  /(?:^|\.)(?:trigger|ready|respond|before|after|operations\.[^.]+|^invariants\.\d+(?:\.http)?)(?:\.\d+)?\.body$/;
const commandLists = /^(?:command|run|pause|resume|stop)$/;
const jsonNumber = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i;

export function valuesAsTyped(source: YamlSource): unknown {
  return rewritten(source.value, (value, path) => {
    const place = path.join('.');
    if (/^app\.(?:b\.)?vars\.[^.]+$/.test(place) && value !== null)
      return jsonAsTyped(source, value, path);
    if (bodies.test(place))
      return typeof value === 'string' ? value : jsonAsTyped(source, value, path);
    const isScalar = typeof value !== 'object' || value === null;
    return isScalar && isText(value, path) ? (source.typedText(path) ?? value) : value;
  });
}

function isText(value: unknown, path: Path): boolean {
  const [parent, key] = [String(path.at(-2)), path.at(-1)];
  const isRounded = Number.isInteger(value) && !Number.isSafeInteger(value);
  return (
    (typeof key === 'number' ? commandLists : textMaps).test(parent) ||
    /^(?:companions|form)$/.test(String(path.at(-3))) ||
    (key === 'value' && (isRounded || parent === 'command'))
  );
}

function jsonAsTyped(source: YamlSource, value: unknown, path: Path): string {
  const inner = (item: unknown, key: PropertyKey): string =>
    jsonAsTyped(source, item, [...path, key]);
  if (Array.isArray(value)) return `[${value.map(inner).join(',')}]`;
  if (typeof value === 'object' && value !== null) {
    const members = Object.entries(value).map(
      ([name, item]) => `${JSON.stringify(name)}:${inner(item, name)}`,
    );
    return `{${members.join(',')}}`;
  }
  const typed = source.typedText(path) ?? '';
  return jsonNumber.test(typed) ? typed : JSON.stringify(value);
}
