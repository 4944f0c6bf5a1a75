/** Guesses the files on which the setup of a project depends. */
import { posix } from 'node:path';
import { isSqlFile } from '../file/spellings.ts';
import type { Project } from './project.ts';

/** If a command matches the first pattern, it reads the paths that the second finds. */
const conventions: readonly (readonly [command: RegExp, path: RegExp])[] = [
  [
    /migrat|alembic|db:(?:schema|setup|prepare)/,
    /^(?:.*?\/)??(?:(?:migrations?|migrate|alembic)(?=\/)|db\/(?:schema\.rb|structure\.sql)$)/,
  ],
  [/seed|loaddata|fixture/, /^(?:.*?\/)??(?:(?:seeds?|seeders|fixtures)(?=\/)|\w*seed\w*\.\w+$)/],
];
/** Libraries have migrations of their own, and the settings select them. */
const configuration =
  /^(?:package(?:-lock)?\.json|yarn\.lock|pnpm-lock\.yaml|requirements[\w-]*\.txt|(?:poetry|uv|Pipfile|Gemfile|composer)\.lock|go\.sum|knexfile\.\w+|alembic\.ini|(?:\w+\/)?settings(?:\/\w+)?\.py)$/;

/** @returns undefined unless it finds the files of every command. SQL files need no entry. */
export function likelyInputs(project: Project, steps: readonly string[]): string[] | undefined {
  const found = steps.filter((step) => !isSqlFile(step)).map((step) => inputsOf(step, project));
  if (found.length === 0 || found.some((paths) => paths.length === 0)) return undefined;
  const isDjango = project.paths.includes('manage.py');
  // The glob also covers a Django application that is added later.
  const paths = found
    .flat()
    .map((path) => (isDjango ? path.replace(/[^/]+(?=\/migrations$)/, '*') : path));
  return [...new Set([...paths, ...project.paths.filter((path) => configuration.test(path))])];
}

function inputsOf(step: string, project: Project): readonly string[] {
  const text = withScripts(step, project).join('\n');
  const named = text
    .split(/[\s"'=<;&|]+/)
    .map((word) => posix.normalize(word))
    .filter((word) => project.paths.includes(word));
  const byConvention = conventions
    .filter(([command]) => command.test(text))
    .map(([, pattern]) => project.paths.flatMap((path) => pattern.exec(path)?.[0] ?? []));
  if (byConvention.some((paths) => paths.length === 0)) return [];
  // A launcher does not show what its subcommand reads.
  const scripts = named.filter((path) => !/(?:^|\/)(?:manage\.py|artisan|rails|rake)$/.test(path));
  return [...byConvention.flat(), ...scripts];
}

/** A command, and the text of the npm scripts and shell scripts that it runs. */
function withScripts(command: string, { scripts, texts }: Project): readonly string[] {
  const found = new Set([command]);
  for (const text of found) {
    for (const [, name = ''] of text.matchAll(/\b(?:npm|yarn|pnpm) +(?:run +)?([\w:-]+)/g))
      for (const one of [`pre${name}`, name, `post${name}`])
        if (Object.hasOwn(scripts, one)) found.add(scripts[one] ?? '');
    for (const [, path = ''] of text.matchAll(/(?:\.\/)?([\w/-]+\.sh)\b/g))
      found.add(texts.get(path) ?? '');
  }
  return [...found];
}
