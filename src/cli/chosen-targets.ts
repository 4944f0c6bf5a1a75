/**
 * Selects a command's targets from the command line, FENCEPOST_TARGET or the current context, in
 * that order of precedence.
 */
import { contextNamed, type ContextsFile } from './config/contexts-file.ts';
import type { Context } from './config/contexts-schema.ts';
import { UsageError, type FencepostError } from '../base/domain/errors.ts';
import { displayTarget, type Target, sharesEndpoint } from '../base/domain/target.ts';
import { contextPassword, contextsOf, type ConfigOption } from './contexts.ts';
import { clientVariableHints } from './client-variables.ts';
import type { Io } from './io.ts';
import { givenPassword, withPassword, type PasswordOptions, clientPassword } from './passwords.ts';
import { parseTarget } from '../systems/registry.ts';

export interface ChoiceOptions extends PasswordOptions, ConfigOption {
  readonly target?: readonly string[];
  readonly context?: readonly string[];
  /** The lock name is the server's name, so a context must not translate it. */
  readonly ownName?: true;
  /** The display name of the lock, if the context maps it to a different server name. */
  readonly readableName?: string;
  /** Selects the context's release account. Default: the inspection account. */
  readonly account?: 'release';
  /** The given password is for inspection only. The context has a separate release account. */
  readonly passwordIsReadOnly?: true;
  /** The environment has a password, so a single word before a URL's `@` is a username. */
  readonly passwordInEnvironment?: true;
}

export interface ChosenTarget {
  readonly target: Target;
  /** Undefined if the target was specified by URL. */
  readonly context: Context | undefined;
}

/** A context whose password could not be read. */
export interface FailedTarget {
  readonly context: Context;
  readonly failure: FencepostError;
}

/**
 * Returns the targets in the given order, with their passwords. FENCEPOST_TARGET can contain
 * several URLs, separated by spaces.
 * @throws {UsageError} no target, a bad URL, an unknown context, an unreadable file, or both
 * --target and --context
 * @throws {InputFileError} an invalid config file
 */
export async function chosenTargets(
  options: ChoiceOptions,
  io: Io,
): Promise<readonly ChosenTarget[]> {
  return (await eachChosen(options, io)).map((one) => {
    if ('failure' in one) throw one.failure;
    return one;
  });
}

/** Like `chosenTargets`, but returns a context's failure instead of throwing it. */
export async function eachChosen(
  options: ChoiceOptions,
  io: Io,
): Promise<readonly (ChosenTarget | FailedTarget)[]> {
  const chosen = await named(options, io);
  for (const one of chosen) if ('target' in one) warnIfUnverified(one.target, io);
  const password = await givenPassword(options, io);
  return chosen.map((one) =>
    'failure' in one
      ? one
      : { ...one, target: withPassword(one.target, password ?? clientPassword(one.target, io)) },
  );
}

function warnIfUnverified(target: Target, io: Io): void {
  if (target.tls?.verify === undefined) return;
  const what = target.tls.verify === 'none' ? 'certificate' : 'host name in the certificate';
  io.err(`fencepost: warning: the ${what} of ${displayTarget(target)} is not verified\n`);
}

async function named(
  options: ChoiceOptions,
  io: Io,
): Promise<readonly (ChosenTarget | FailedTarget)[]> {
  const { context, target } = options;
  if (context !== undefined && target !== undefined) {
    throw new UsageError('--target and --context cannot be used together', {
      code: 'target-and-context',
      hint: 'remove one of the options',
    });
  }
  const urls = target ?? (context === undefined ? urlsOfEnvironment(io) : undefined);
  if (urls !== undefined) return urls.map(ofUrl);
  const all = await contextsOf(options, io);
  const names = context ?? (all.current === undefined ? [] : [all.current]);
  if (names.length === 0) throw noTarget(all, io);
  return ofContexts(
    names.map((name) => contextNamed(name, all)),
    all,
    options,
    io,
  );
}

function ofUrl(url: string): ChosenTarget {
  return { target: parseTarget(url), context: undefined };
}

async function ofContexts(
  contexts: readonly Context[],
  all: ContextsFile,
  options: ChoiceOptions,
  io: Io,
): Promise<readonly (ChosenTarget | FailedTarget)[]> {
  // A command-line password replaces the context's, which may be unavailable.
  const given = options.passwordFile !== undefined || options.askPassword === true;
  const chosen: (ChosenTarget | FailedTarget)[] = [];
  for (const context of contexts) {
    const other = options.account === 'release' ? context.release : undefined;
    const place = given ? undefined : (other ?? context).password;
    try {
      // Sequential, because each context may prompt on the terminal.
      const password = await contextPassword(place, context, all, io);
      const target = {
        ...context.target,
        ...(other === undefined ? {} : { username: other.username }),
        ...(password === undefined ? {} : { password }),
      };
      chosen.push({ target, context });
    } catch (failure) {
      if (!(failure instanceof UsageError)) throw failure;
      chosen.push({ context, failure });
    }
  }
  return chosen;
}

/**
 * Returns the context whose rules apply to a target. A URL uses the production context that shares
 * one of its servers, so that --target cannot bypass safeguards. Host names are compared without
 * resolving them.
 */
export async function rulingContext(
  { target, context }: ChosenTarget,
  options: ChoiceOptions,
  io: Io,
): Promise<Context | undefined> {
  if (context !== undefined) return context;
  const { byName } = await contextsOf(options, io);
  return [...byName.values()].find((one) => one.production && sharesEndpoint(one.target, target));
}

/** Whether an option, the environment or the current context names a target. */
export async function hasTarget(options: ChoiceOptions, io: Io): Promise<boolean> {
  const given = options.target ?? options.context ?? urlsOfEnvironment(io);
  return given !== undefined || (await contextsOf(options, io)).current !== undefined;
}

/** Returns the URLs in FENCEPOST_TARGET, or undefined if it is empty. */
export function urlsOfEnvironment(io: Io): readonly string[] | undefined {
  const text = io.env['FENCEPOST_TARGET']?.trim() ?? '';
  return text === '' ? undefined : text.split(/(?<![,\s])\s+/);
}

function noTarget({ byName, file }: ContextsFile, io: Io): UsageError {
  const hint =
    byName.size === 0
      ? 'add --target redis://HOST:PORT or set FENCEPOST_TARGET; `fencepost lab up redis` starts a temporary server'
      : `add --target redis://HOST:PORT or --context NAME (${file} has ${[...byName.keys()].join(', ')})`;
  return new UsageError('no target given', {
    code: 'no-target',
    hint: [...clientVariableHints(io.env), hint].join('; or '),
  });
}
