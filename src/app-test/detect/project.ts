/** Reads the settings that a project declares or uses. Nothing is run. */
import { basename, join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { readEnvFiles, textOf } from '../../base/platform/files/env-files.ts';
import { parseEnvFile } from '../../base/platform/files/env-syntax.ts';
import { interpolate } from '../../base/platform/files/interpolation.ts';
import { listProjectFiles } from '../../base/platform/files/project-files.ts';
import { entriesOf, memberOf } from '../../base/platform/files/shapes.ts';
import type { Variables } from '../file/templates.ts';

/** An environment variable, with its value or default if the source has one. */
export interface Setting {
  readonly name: string;
  readonly value: string;
  readonly source: string;
  /** - `file`: a `.env` file or an example of one - `code`: also a configuration file */
  readonly kind: 'file' | 'compose' | 'code';
}

export interface Project {
  /** The paths of its files, relative to its folder. */
  readonly paths: readonly string[];
  /** The text of its source and configuration files, without comment lines, by path. */
  readonly texts: ReadonlyMap<string, string>;
  readonly settings: readonly Setting[];
  /** The file that provides its other variables. */
  readonly envFile: string | undefined;
  /** The example of `.env`, if there is one. */
  readonly exampleEnvFile: string | undefined;
  /** The scripts of package.json. */
  readonly scripts: Readonly<Record<string, string>>;
}

const maxTexts = 3000;
const skippedFolder =
  /^(?:\..*|node_modules|vendor|target|build|dist|coverage|site-packages|__\w+__|fencepost-runs|tests?|spec|docs?|static|public)$/;
const sourceFile =
  /\.(?:[cm]?[jt]s|py|rb|go|java|kt|scala|rs|php|cs|exs?|sh|properties|ya?ml|toml|ini|prisma|gradle|kts)$|(?:^|\/)(?:package\.json|pom\.xml|requirements\w*\.txt|go\.mod|Gemfile|Pipfile)$/;
const skippedFile = /[._](?:test|spec)\.|(?:^|\/)(?:test_|conftest)|-lock\.yaml$|\.min\.js$/;
export const composeFile = /(?:^|\/)(?:docker-)?compose[\w.-]*\.ya?ml$/;
const springFile = /(?:^|\/)(?:application|bootstrap)(?:-[\w-]+)?\.(?:properties|ya?ml)$/;
const exampleFiles = ['.env.example', '.env.sample', '.env.template', '.env.dist', 'example.env'];

export function readProject(folder: string, env: Variables): Project {
  const paths = listProjectFiles(folder, skippedFolder);
  const installed = installedByPip(folder, paths);
  const texts = new Map(
    paths
      .filter((path) => !installed.has(path))
      .filter((path) => sourceFile.test(path) && !skippedFile.test(path))
      .slice(0, maxTexts)
      .map((path) => [path, withoutComments(textOf(join(folder, path)))] as const)
      // An application file describes a test, not the program.
      .filter(
        ([, text]) => !/\$\{(?:lock|db)\.(?:url|host|jdbcUrl)/.test(text) || !/^app:/m.test(text),
      ),
  );
  const named = [...paths.filter((path) => /^\.env\.|^[\w-]+\.env$/.test(path)), ...exampleFiles];
  const files = readEnvFiles(folder, named, env, (text) => [parseEnvFile(text, env)]);
  const dotEnv = files.find(({ path }) => path === '.env')?.variables;
  const settings = [
    ...files.flatMap(({ path, variables }) => settingsOf(Object.entries(variables), path, 'file')),
    ...[...texts].flatMap(([path, text]) =>
      composeFile.test(path)
        ? settingsOf(composeVariables(text, { ...dotEnv, ...env }), path, 'compose')
        : settingsOf(variablesInCode(path, text), path, 'code'),
    ),
  ];
  const exists = (name: string): boolean => files.some(({ path }) => path === name);
  const exampleEnvFile = exampleFiles.find(exists);
  const envFile = exists('.env') ? '.env' : exampleEnvFile;
  const scripts = leavesOf(memberOf(parseAll(texts.get('package.json') ?? '')[0], 'scripts'));
  return { paths, texts, settings, envFile, exampleEnvFile, scripts: Object.fromEntries(scripts) };
}

/** `pip install --target` puts libraries into any folder, and lists their files. */
function installedByPip(folder: string, paths: readonly string[]): ReadonlySet<string> {
  const files = paths
    .filter((path) => path.endsWith('.dist-info/RECORD'))
    .flatMap((record) =>
      textOf(join(folder, record))
        .split('\n')
        .map((line) => join(record, '../..', line.split(',')[0] ?? '')),
    );
  return new Set(files);
}

type Pair = readonly [name: string, value: string | undefined];

function settingsOf(pairs: readonly Pair[], source: string, kind: Setting['kind']): Setting[] {
  return pairs.map(([name, value = '']) => ({ name, value: value.trim(), source, kind }));
}

function withoutComments(text: string): string {
  return text.replaceAll(/\r\n?/g, '\n').replaceAll(/^[ \t]*(?:#|\/\/|\/\*|\* ).*/gm, '');
}

/** A file that is not valid YAML, such as a template, has no settings. */
function parseAll(text: string): readonly unknown[] {
  try {
    return [...parseAllDocuments(text, { merge: true, uniqueKeys: false, logLevel: 'silent' })].map(
      (document) => document.toJS() as unknown,
    );
  } catch {
    return [];
  }
}

/** The scalars of nested maps, by their dotted keys. A list of scalars is joined by commas. */
function leavesOf(value: unknown, prefix = ''): (readonly [string, string])[] {
  return (entriesOf(value) ?? []).flatMap(([key, inner]) =>
    [inner].flat().every((item) => item === null || typeof item !== 'object')
      ? [[prefix + key, [inner].join('')] as const]
      : leavesOf(inner, `${prefix}${key}.`),
  );
}

/** The variables of a server's own container, such as POSTGRES_USER, are not the program's. */
function composeVariables(text: string, variables: Variables): readonly Pair[] {
  const serverImage = /postg|mysql|mariadb|redis|valkey|etcd|zookeeper|mongo|rabbit|kafka|admin/;
  return (entriesOf(memberOf(parseAll(text)[0], 'services')) ?? [])
    .filter(([, service]) => !serverImage.test(String(memberOf(service, 'image'))))
    .map(([, service]) => memberOf(service, 'environment'))
    .flatMap((list): readonly (readonly string[])[] =>
      Array.isArray(list) ? list.map((item) => String(item).split(/=(.*)/s)) : leavesOf(list),
    )
    .map(([name = '', value = '']) => [name, interpolate(value, (other) => variables[other])]);
}

const name = String.raw`([A-Z][A-Z\d_]+)`;
const orDefault = String.raw`(?:(?:[\])]?\s*(?:\|\||\?\?|or\b)|,|\)\s*\{)\s*(?:default\s*=\s*)?f?(?:["'\x60]([^"'\x60\n]*)|(\d+)))?`;
/** The groups are a name and its default. */
const envReads = [
  String.raw`\benv\.${name}\b${orDefault}`,
  String.raw`(?:env\w{0,20}|\bconfig)(?:(?:\.|::)\w{1,20})?[[(]\s*["']${name}["']${orDefault}`,
  // A shell's `:?`, `:+`, `#`, `%` and `/` are followed by no default.
  String.raw`\$\{${name}(?:(?::?[?+]|[#%/])[^}\n]*|:[-=]?((?:\$\{[^}\n]*\}|[^}\n])*))?\}`,
].map((source) => new RegExp(source.replace(/\\benv|env(?=\\w)/, '(?:[Ee]nv|ENV)'), 'g'));

function variablesInCode(path: string, text: string): readonly Pair[] {
  const all = (pattern: RegExp): Pair[] =>
    [...text.matchAll(pattern)].map(([, found = '', ...value]) => [found, value.join('')]);
  const upper = ([key, value]: Pair): Pair => [key.toUpperCase(), value];
  return [
    ...envReads.flatMap(all),
    ...springProperties(path, text),
    ...(path.endsWith('.sh') ? all(/\$([A-Z][A-Z\d_]+)/g) : []),
    ...all(/\{([^{}]{1,500})\}\s*=\s*process\.env/g).flatMap(([list]) =>
      (list.match(/\b[A-Z][A-Z\d_]+/g) ?? []).map((one): Pair => [one, '']),
    ),
    // Pydantic reads each field of its settings from the environment.
    ...(text.includes('BaseSettings')
      ? all(/^ +(\w+): [^=\n]+(?:= *(?:["']([^"'\n]*)|(\d+)))?/gm).map(upper)
      : []),
  ];
}

/** Spring lets the variable A_B_CD override the property a.b.c-d. */
function springProperties(path: string, text: string): readonly Pair[] {
  const inValues = [...text.matchAll(/@Value\("\\?\$\{([a-z][\w.-]*):?([^}"]*)\}"/g)];
  const inFile = (): readonly (readonly string[])[] =>
    basename(path).endsWith('.properties')
      ? [...text.matchAll(/^\s*([\w.-]+)(?:\[\d+\])?\s*[=:][ \t]*(.*)/gm)].map((match) =>
          match.slice(1),
        )
      : parseAll(text).flatMap((document) => leavesOf(document));
  return [...inValues.map((match) => match.slice(1)), ...(springFile.test(path) ? inFile() : [])]
    .filter(([, value = '']) => !/^\$\{[^}]*\}$/.test(value))
    .map(([key = '', value = '']) => [
      key.replaceAll('-', '').replaceAll('.', '_').toUpperCase(),
      value.replaceAll(/\\([:=])/g, '$1').replaceAll(/\$\{[\w.-]+:?([^}]*)\}/g, '$1'),
    ]);
}
