/** Collects what a service is given: its command, its variables, and the files that are mounted or built in. */
import { readFileSync, statSync, readdirSync } from 'node:fs';
import { join, posix, resolve } from 'node:path';
import type { Environment } from '../../../base/domain/env.ts';

import type { ComposeModel, ComposeService, ComposeMount } from './model.ts';
import { captures, type ServiceSettings } from './support.ts';

const maxFileBytes = 512 * 1024;
const configFile = /\.(?:conf|cfg|cnf|acl|properties)\b/;
const passwordVariable = /PASS(?:WORD|WD)?$|_PWD$|_AUTH$|SECRET$|TOKEN$/i;

export interface ServiceInputs extends ServiceSettings {
  /** Everything that may be a password. */
  readonly secrets: readonly string[];
}

export function inputsOf(
  service: ComposeService,
  model: ComposeModel,
  env: Environment,
): ServiceInputs {
  const given = givenFiles(service, model, env);
  const read = (path: string): string | undefined =>
    given.get(path) ?? readSmall(hostPathOf(service, path));
  const variables = variablesOf(service, read);
  const built = builtIn(service);
  const line = commandLine(service) || built.command;
  const filesIn = (text: string): readonly string[] =>
    captures(text, /(\/[\w./-]+)/g).filter((path) => read(path) !== undefined);
  const scripts = filesIn(line).filter((path) => !configFile.test(path));
  const command = withoutComments([line, ...scripts.map(read)].join('\n'));
  const configsIn = (text: string): readonly string[] =>
    filesIn(text).filter((path) => configFile.test(path));
  const mounted = [...given.keys(), ...mountedFiles(service)].filter((path) =>
    configFile.test(path),
  );
  // A folder may hold the files of several servers, so those that the command names come first.
  const words = command.split(/[\s"';]+/).map((word) => word.replace(/^\.\//, ''));
  const named = [
    ...configsIn(command),
    ...mounted.filter((path) => words.some((word) => path.endsWith(`/${word}`))),
  ];
  const unnamedFiles = named.length > 0 ? [] : mounted;
  const textWith = (configs: readonly string[]): string => {
    const included = configsIn(withoutComments(configs.map(read).join('\n')));
    return [
      command,
      ...Object.entries(variables).map((entry) => entry.join('=')),
      withoutComments([...[...configs, ...included].map(read), built.text].join('\n')),
    ]
      .join('\n')
      .replace(/\$\{?(\w+)\}?/g, (whole, name: string) => variables[name] ?? whole);
  };
  return {
    image: posix.basename(built.base ?? service.image ?? '').replace(/[:@].*/, ''),
    command,
    variables,
    text: textWith([...named, ...unnamedFiles]),
    unnamedFiles,
    namedText: textWith(named),
    secrets: [
      ...Object.entries(variables).flatMap(([name, value]) =>
        passwordVariable.test(name) ? value : [],
      ),
      ...[...given].flatMap(([path, value]) =>
        path.startsWith('/run/secrets/') ? value.trim() : [],
      ),
    ].filter((value) => !/^(?:yes|no|true|false|)$/.test(value)),
  };
}

/** A value with spaces is quoted, so that it remains one value. A shell's script is not. */
function commandLine({ entrypoint, command }: ComposeService): string {
  return [...(entrypoint ?? []), ...(command ?? [])]
    .map((word, at, all) =>
      /^--\w\S*$/.test(all[at - 1] ?? '') && /[\s;']/.test(word) ? `"${word}"` : word,
    )
    .join(' ');
}

function variablesOf(
  { environment = {} }: ComposeService,
  read: (path: string) => string | undefined,
): Record<string, string> {
  const entries = Object.entries(environment).flatMap(([name, value]) => {
    if (value === null || value === '') return [];
    const content = name.endsWith('_FILE') ? read(value)?.trim() : undefined;
    return [
      content === undefined
        ? ([name, value] as const)
        : ([name.replace(/_FILE$/, ''), withoutComments(content) || content] as const),
    ];
  });
  return Object.fromEntries(entries);
}

/** The secrets and configs, by their path in the container. */
function givenFiles(
  service: ComposeService,
  model: ComposeModel,
  env: Environment,
): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (const [kind, folder] of [
    ['secrets', '/run/secrets'],
    ['configs', '/'],
  ] as const) {
    for (const { source, target = source } of service[kind] ?? []) {
      const { content, file, environment = '' } = { ...model[kind]?.[source] };
      const text = content ?? env[environment] ?? readSmall(file);
      if (text !== undefined) files.set(posix.resolve(folder, target), text);
    }
  }
  return files;
}

export function isWithin(path: string, folder: string): boolean {
  return !posix.relative(folder, path).startsWith('..');
}

/** The mount that holds a path of the container. */
export function mountOf({ volumes = [] }: ComposeService, path: string): ComposeMount | undefined {
  return volumes
    .filter(({ target }) => isWithin(path, target))
    .sort((a, b) => b.target.length - a.target.length)[0];
}

export function hostPathOf(service: ComposeService, path: string): string | undefined {
  const mount = mountOf(service, path);
  return mount?.type === 'bind'
    ? join(mount.source ?? '', posix.relative(mount.target, path))
    : undefined;
}

/** The paths in the container of each mount from the host, and of the entries directly in it. */
export function mountedFiles({ volumes = [] }: ComposeService): readonly string[] {
  return volumes
    .filter(({ type }) => type === 'bind')
    .flatMap(({ source = '', target }) =>
      ['', ...entriesOf(source)].map((name) => posix.join(target, name)),
    );
}

function builtIn({ build }: ComposeService): {
  base?: string | undefined;
  command: string;
  text: string;
} {
  if (build === undefined) return { command: '', text: '' };
  const { context, dockerfile = 'Dockerfile' } = build;
  const text = build.dockerfile_inline ?? readSmall(resolve(context, dockerfile)) ?? '';
  const copied = captures(text, /^(?:COPY|ADD)\s+(?:--\S+\s+)*(\S+)/gim).filter(
    (path) => configFile.test(path) || path.endsWith('.sh'),
  );
  return {
    base: captures(text, /^FROM\s+(?:--\S+\s+)*(\S+)/gim).at(-1),
    command: captures(text, /^(?:ENTRYPOINT|CMD)\s+(.*)/gim)
      .join(' ')
      .replaceAll(/[[\]",]/g, ' '),
    text: [text, ...copied.map((path) => readSmall(join(context, path)))].join('\n'),
  };
}

function withoutComments(text: string): string {
  return text.replaceAll(/^[ \t]*#.*/gm, '');
}

function readSmall(path: string | undefined): string | undefined {
  try {
    const stats = statSync(path ?? '');
    const text =
      stats.isFile() && stats.size <= maxFileBytes ? readFileSync(path ?? '', 'utf8') : undefined;
    return text?.includes('\0') === true ? undefined : text;
  } catch {
    // A file that cannot be read gives no hint.
    return undefined;
  }
}

/** Empty for a file, and for a folder that is missing or unreadable. */
export function entriesOf(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
