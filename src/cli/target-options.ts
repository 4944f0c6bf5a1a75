/** Options that select a lock service, shared by every command that queries one. */
import { Option, type Command } from 'commander';
import type { Backend } from '../locks/backend.ts';
import { checkPatterns } from './config/catalogue.ts';
import { loadConventions } from './config/conventions-file.ts';
import type { CustomConventions } from '../locks/conventions/convention-set.ts';
import { exactDuration } from '../base/domain/duration.ts';
import { UsageError } from '../base/domain/errors.ts';
import { urlWithoutPassword } from '../base/domain/full-url.ts';
import { shellQuote } from '../base/platform/terminal/escape.ts';
import type { Context } from './config/contexts-schema.ts';
import {
  chosenTargets,
  eachChosen,
  type ChoiceOptions,
  type ChosenTarget,
  type FailedTarget,
} from './chosen-targets.ts';
import type { Io } from './io.ts';
import { durationValue, listValue, wordsValue } from './option-values.ts';
import type { PasswordOptions } from './passwords.ts';
import { openBackend, parseTarget, urlSchemes } from '../systems/registry.ts';
import { findScheme } from '../base/domain/target.ts';
import { commandArgument } from './output-redactor.ts';

/** The parsed target options. */
export interface TargetOptions extends ChoiceOptions {
  readonly connectTimeout: number;
  readonly timeout: number;
  /** File of custom conventions. */
  readonly conventions?: string;
  /** Names that make a plain record a lock. Overrides the patterns of the context. */
  readonly pattern?: readonly string[];
  /** File of `watch --record`. Overrides the recording of the context. */
  readonly recording?: string;
  /** Set by a command that adds to what the server says, such as the hold times of a recording. */
  readonly extendBackend?: (
    opened: OpenedTarget,
    options: TargetOptions,
    io: Io,
  ) => Promise<Backend>;
  readonly auditLog?: string;
}

/** Adds `--target` and related options. They repeat for commands that take several targets. */
export function addTargetOptions(command: Command): Command {
  command
    .addOption(
      new Option(
        '--target <url>',
        'lock service, such as redis://host:6379 (also: FENCEPOST_TARGET)',
      ).argParser(listValue),
    )
    .addOption(
      new Option('--context <name>', 'named connection from the config file').argParser(wordsValue),
    );
  addConfigOption(command)
    .option('--password-file <file>', 'read the password from a file')
    .option('--ask-password', 'prompt for the password (also: FENCEPOST_PASSWORD)');
  return addTimeouts(command);
}

export function addConfigOption(command: Command): Command {
  return command.option(
    '--config <file>',
    'config file with named connections (also: FENCEPOST_CONFIG, ~/.config/fencepost/config.yaml)',
  );
}

const defaults = { connectTimeout: 1500, timeout: 5000 } as const;

/** Adds the connection and request timeouts. */
export function addTimeouts(command: Command): Command {
  return command
    .addOption(
      new Option('--connect-timeout <duration>', 'connection timeout')
        .argParser(durationValue)
        .default(defaults.connectTimeout, '1500ms'),
    )
    .addOption(
      new Option('--timeout <duration>', 'timeout for each request')
        .argParser(durationValue)
        .default(defaults.timeout, '5s'),
    );
}

/** Adds `--conventions`: every command that reads locks takes it. */
export function addConventionsOption(command: Command): Command {
  return command.option(
    '--conventions <file>',
    'file of custom lock formats (also: FENCEPOST_CONVENTIONS, ~/.config/fencepost/conventions.yaml)',
  );
}

/**
 * Opens the one target named by flag or environment. The caller closes it.
 * @throws {UsageError} no target, several targets, a bad URL, an unreadable password or conventions file
 * @throws {InputFileError} a conventions or config file with errors
 */
export async function openTarget(options: TargetOptions, io: Io): Promise<OpenedTarget> {
  const chosen = await namedTarget(options, io);
  const custom = await loadConventions(options.conventions, io.env);
  return { backend: await open(chosen, options, custom, io), context: chosen.context };
}

/** An open target. `context` is set unless the target was given by URL. */
export interface OpenedTarget {
  readonly backend: Backend;
  readonly context: Context | undefined;
}

/**
 * Opens every target named by flag or environment, in that order.
 * @throws {UsageError} as `openTarget`
 */
export async function openTargets(options: TargetOptions, io: Io): Promise<readonly Backend[]> {
  return (await openEach(options, io)).map((one) => {
    if ('failure' in one) throw one.failure;
    return one.backend;
  });
}

/**
 * Like `openTargets`, but returns the failure of one of several contexts as an entry.
 * @throws {UsageError} see `openTarget`
 */
export async function openEach(
  options: TargetOptions,
  io: Io,
): Promise<readonly (OpenedTarget | FailedTarget)[]> {
  const all = await eachChosen(options, io);
  const custom = await loadConventions(options.conventions, io.env);
  const opened: (OpenedTarget | FailedTarget)[] = [];
  for (const one of all) {
    if ('failure' in one) {
      if (all.length === 1) throw one.failure;
      opened.push(one);
    } else opened.push({ backend: await open(one, options, custom, io), context: one.context });
  }
  return opened;
}

/**
 * Resolves the single target and its password without opening it.
 * @throws {UsageError} see `openTarget`
 */
export async function namedTarget(options: TargetOptions, io: Io): Promise<ChosenTarget> {
  const [chosen, ...more] = await chosenTargets(options, io);
  if (chosen !== undefined && more.length === 0) return chosen;
  throw new UsageError(`this command takes one target, not ${more.length + 1}`, {
    code: 'several-targets',
    hint: 'select one with --target or --context',
  });
}

/** Opens the target, passes it to `use`, and always closes it. */
export async function withTarget<T>(
  options: TargetOptions,
  io: Io,
  use: (backend: Backend, chosen: ChosenTarget) => Promise<T>,
): Promise<T> {
  const chosen = await namedTarget(options, io);
  const custom = await loadConventions(options.conventions, io.env);
  const backend = await open(chosen, options, custom, io);
  try {
    return await use(backend, chosen);
  } finally {
    await backend.close();
  }
}

/**
 * Returns these options, shell-quoted, for a suggested command. A password in a URL is replaced by
 * `--ask-password`.
 */
export function targetFlag(options: TargetOptions): readonly string[] {
  const { target = [], context = [], config, conventions } = options;
  const { passwordFile, askPassword }: PasswordOptions = options.passwordIsReadOnly ? {} : options;
  const hidden = passwordFile === undefined && target.some((url) => withoutPassword(url) !== url);
  return [
    ...target.flatMap((url) => ['--target', urlArgument(url.trim(), options)]),
    ...context.flatMap((name) => ['--context', shellQuote(name)]),
    ...(config === undefined ? [] : ['--config', shellQuote(config)]),
    ...(conventions === undefined ? [] : ['--conventions', shellQuote(conventions)]),
    ...(passwordFile === undefined ? [] : ['--password-file', shellQuote(passwordFile)]),
    ...(askPassword === true || hidden ? ['--ask-password'] : []),
    ...(options.connectTimeout === defaults.connectTimeout
      ? []
      : ['--connect-timeout', exactDuration(options.connectTimeout)]),
    ...(options.timeout === defaults.timeout ? [] : ['--timeout', exactDuration(options.timeout)]),
  ];
}

/** Withholds a URL with a lone word before the `@`, which may be a password, unless a password was given. */
function urlArgument(url: string, options: TargetOptions): string {
  const typed = withoutPassword(url);
  if (findScheme(url.replace(/:\/\/.*/s, ''), urlSchemes())?.scheme.requiresUser === true)
    return shellQuote(typed);
  const given = options.passwordFile ?? options.askPassword ?? options.passwordInEnvironment;
  return given === undefined && typed === url
    ? commandArgument(url, 'TARGET_URL')
    : shellQuote(typed);
}

/** `redis://:secret@host` becomes `redis://host`, `redis://me:secret@host` becomes `redis://me@host`. */
function withoutPassword(url: string): string {
  const rest = url.replace(/:\/\/([^/:@]*):.*@/, (_match, user: string) =>
    user === '' ? '://' : `://${user}@`,
  );
  if (!rest.includes('?')) return rest;
  // The password may also be a query option.
  const target = parseTarget(rest);
  return target.password === undefined ? rest : urlWithoutPassword(target);
}

async function open(
  { target, context }: ChosenTarget,
  options: TargetOptions,
  conventions: CustomConventions,
  io: Io,
): Promise<Backend> {
  const only = context?.conventions;
  if (only !== undefined) await checkPatterns(only, conventions);
  const lockPatterns = options.pattern ?? context?.patterns;
  const backend = await openBackend(target, {
    connectTimeoutMs: options.connectTimeout,
    requestTimeoutMs: options.timeout,
    clientName: `fencepost-${process.pid}`,
    conventions,
    ...(only === undefined ? {} : { onlyConventions: only }),
    ...(lockPatterns === undefined ? {} : { lockPatterns }),
  });
  return options.extendBackend?.({ backend, context }, options, io) ?? backend;
}
