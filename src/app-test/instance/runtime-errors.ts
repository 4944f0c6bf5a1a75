/** Recognizes the report with which a runtime ends a program that has a programming error. */
import { stripVTControlCharacters } from 'node:util';

/** No library raises one of these to say that a lock is busy. The first group names the error. */
const reports: readonly RegExp[] = [
  // Go
  /^panic: (runtime error): /m,
  // Python
  /^ +\S.*\n((?:Attribute|Name|Type|UnboundLocal)Error): .*(?![^])/m,
  // Java
  /^Exception in thread "main" java\.lang\.((?:NullPointer|ClassCast)Exception)\b/m,
  // Node.js
  /^ *\^+\n\n?((?:Reference|Type)Error): .*\n(?: +at .*\n)+\nNode\.js v[\d.]+(?![^])/m,
];

/** @param output of a program that has ended with an error */
export function runtimeErrorIn(output: string): string | undefined {
  const text = stripVTControlCharacters(output).trimEnd();
  return reports.map((report) => report.exec(text)?.[1]).find((name) => name !== undefined);
}
