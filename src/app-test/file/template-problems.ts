/** Finds the templates that name no known variable. */
import { unknownWord } from '../../base/platform/files/shapes.ts';
import type { Path, FileProblem } from '../../base/platform/files/yaml-source.ts';
import { addressFields, lockTemplates, variablesIn, type Variables } from './templates.ts';

export function addressesOf(names: readonly string[]): readonly string[] {
  return [
    ...names.flatMap((name) => addressFields.map((field) => `${name}.${field}`)),
    ...lockTemplates,
  ];
}

export function* templateProblems(
  value: unknown,
  path: Path,
  known: readonly string[],
  env: Variables,
): Iterable<FileProblem> {
  if (typeof value === 'object' && value !== null) {
    for (const [key, inner] of Object.entries(value)) {
      if (key !== 'sql') yield* templateProblems(inner, [...path, key], known, env);
    }
  }
  if (typeof value !== 'string') return;
  for (const name of variablesIn(value)) {
    const problem = variableProblem(name, known, env);
    if (problem !== undefined) yield { path, ...problem };
  }
}

export function variableProblem(
  name: string,
  known: readonly string[],
  env: Variables,
): Pick<FileProblem, 'message' | 'hint'> | undefined {
  if (known.includes(name)) return undefined;
  if (!name.startsWith('env.')) {
    const names = [...known, /^[A-Z_\d]+$/.test(name) ? `env.${name}` : 'env.VARIABLE'];
    return unknownWord(name, names, 'unknown template variable');
  }
  if (env[name.slice(4)] !== undefined) return undefined;
  return {
    message: `environment variable ${name.slice(4)} is not set`,
    hint: 'export it, or write the value here',
  };
}
