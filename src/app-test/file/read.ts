/** Reads an application file and the SQL files and templates that it names. */
import type { OperationPair } from '../../chaos/model/operation-pairs.ts';
import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { InternalError, systemReason, UsageError } from '../../base/domain/errors.ts';
import { kindOfTestFile } from '../../chaos/model/file-kinds.ts';
import {
  maxYamlBytes,
  readTextSync,
  writtenByHand,
} from '../../base/platform/files/bounded-text.ts';
import { readSqlFile } from '../../base/platform/files/sql-file.ts';
import { parseEnvFile } from '../../base/platform/files/env-syntax.ts';
import { checkShape } from '../../base/platform/files/shapes.ts';
import {
  joinErrors,
  readYaml,
  throwProblems,
  type FileKind,
  type FileProblem,
} from '../../base/platform/files/yaml-source.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';
import { valuesAsTyped } from './as-typed.ts';
import { withDefaultSerial, type SpecWithSerial } from './invariants.ts';
import { findInputs } from './prepare-inputs.ts';
import { fileProblems, templateFileProblems } from './rendered-files.ts';
import { appShape, type AppSpec } from './schema.ts';
import { withUsualSpellings } from './spellings.ts';
import type { Variables } from './templates.ts';
import { validate, type FileContext } from './validate.ts';

export type EnvFileEntry = NonNullable<AppSpec['app']['env_file']>[number];

/** Every `sql` step and invariant has its `query`, and every entry of `app.files` its `content`. */
export interface AppFile extends SpecWithSerial {
  /** The working directory of every command. */
  readonly folder: string;
  /** The variables in `app.env_file`. */
  readonly envFromFiles: Variables;
  /** The absolute paths of the files that `prepareInputs` matches. */
  readonly inputFiles?: readonly string[] | undefined;
  /** Set if this is the part of a test that races these two operations. */
  readonly pair?: OperationPair | undefined;
}

/** What commands inherit, and what `${env.NAME}` refers to. As with dotenv, `env` takes precedence. */
export function inheritedEnv(file: Pick<AppFile, 'envFromFiles'>, env: Variables): Variables {
  return { ...file.envFromFiles, ...env };
}

const kind: FileKind = {
  code: 'bad-app-file',
  consequence: 'nothing was started',
  meant: { on: 'on' },
  likeCompose: true,
};

/** @throws {UsageError | InputFileError} */
export function readAppFile(file: string, context: FileContext): AppFile {
  return parseAppFile(readText(file), file, context);
}

/** @param file where the text is or will be saved @throws {UsageError | InputFileError} */
export function parseAppFile(text: string, file: string, given: FileContext): AppFile {
  if (kindOfTestFile(text) === 'scenario') {
    throw new UsageError(`"${file}" is a scenario, not an application file`, {
      code: kind.code,
      hint: `Run it with: fencepost run ${shellQuote(file)} --lab`,
    });
  }
  const source = readYaml(text, file, kind);
  const folder = dirname(resolve(file));
  const problems: FileProblem[] = [];
  const value = withUsualSpellings(valuesAsTyped(source), given.env);
  const written = checkShape(appShape(given.systems), value, [], problems);
  if (written === undefined) {
    throwProblems(problems, source, kind);
    throw new InternalError('an invalid file has a problem', { code: 'bug' });
  }
  const spec = withDefaultSerial(written);
  const load = loaderFor(folder, problems);
  const envFromFiles = loadEnvFiles(spec, folder, given.env, problems);
  const context = { ...given, env: inheritedEnv({ envFromFiles }, given.env) };
  const cwd = resolve(folder, spec.app.cwd ?? '');
  loadSql(spec, load, given);
  loadTemplates(spec, load);
  load(['app', 'cwd'], cwd, (path) => statSync(`${path}/.`));
  problems.push(...validate(spec, context), ...fileProblems(spec, context));
  const inputFiles = findInputs(spec, folder, problems);
  throwProblems(problems, source, kind);
  const inTemplates = [...templateFileProblems(spec, context, dirname(file))];
  if (inTemplates.length > 0) throw joinErrors(inTemplates, kind);
  // A `serial` that ignores everything switches the comparison off.
  const invariants = spec.invariants.filter(({ serial }) => serial?.ignore.includes('*') !== true);
  return { ...spec, invariants, folder: cwd, envFromFiles, inputFiles };
}

function readText(file: string): string {
  try {
    return readTextSync(file, maxYamlBytes);
  } catch (cause) {
    throw new UsageError(`cannot read the application file "${file}": ${systemReason(cause)}`, {
      code: 'no-app-file',
      hint: 'Check the path, or create a file with: fencepost test init -- COMMAND',
      cause,
    });
  }
}

/** The file that an entry of `app.env_file` selects here. Undefined if it is optional and missing. */
export function envFilePath(entry: EnvFileEntry, folder: string): string | undefined {
  if (typeof entry === 'string') return entry;
  const { path, fallback = path, required = true } = entry;
  const found = [path, fallback].find((one) => existsSync(resolve(folder, one)));
  return found ?? (required ? path : undefined);
}

function loadEnvFiles(
  { app }: AppSpec,
  folder: string,
  env: Variables,
  problems: FileProblem[],
): Variables {
  const load = loaderFor(folder, problems);
  const variables = {};
  for (const [index, entry] of (app.env_file ?? []).entries()) {
    const path = envFilePath(entry, folder);
    if (path === undefined) continue;
    const report = (line: number, message: string): void => {
      problems.push({
        path: ['app', 'env_file', index],
        message: `line ${line} of "${path}" cannot set ${message}`,
        hint: 'set the variables that it refers to, or put the value in single quotes',
      });
    };
    load(['app', 'env_file', index], path, (file) =>
      Object.assign(variables, parseEnvFile(readByHand(file), env, { earlier: variables, report })),
    );
  }
  return variables;
}

function loadSql(spec: AppSpec, load: Loader, { systems }: FileContext): void {
  for (const section of ['prepare', 'setup', 'invariants'] as const) {
    for (const [index, { sql }] of spec[section].entries()) {
      if (sql?.file === undefined) continue;
      const system = systems.get(spec.dependencies[sql.on]?.type ?? spec.lock.system ?? '');
      const takesBytes = section !== 'invariants' && system?.dependency?.binaryScripts === true;
      sql.query = load([section, index, 'sql', 'file'], sql.file, (path) =>
        readSqlFile(path, takesBytes),
      );
    }
  }
}

function loadTemplates({ app }: AppSpec, load: Loader): void {
  for (const [name, file] of Object.entries(app.files ?? {})) {
    if (file.template !== undefined)
      file.content = load(['app', 'files', name, 'template'], file.template, readByHand);
  }
}

function readByHand(path: string): string {
  return readTextSync(path, writtenByHand);
}

/** Reads the file that the key at `path` names. @returns undefined after it has added a problem */
type Loader = <T>(
  path: FileProblem['path'],
  file: string,
  read: (absolutePath: string) => T,
) => T | undefined;

function loaderFor(folder: string, problems: FileProblem[]): Loader {
  return (path, file, read) => {
    try {
      return read(resolve(folder, file));
    } catch (error) {
      const message = `cannot read "${file}": ${systemReason(error)}`;
      problems.push({ path, message, hint: 'paths are relative to the application file' });
      return undefined;
    }
  };
}
