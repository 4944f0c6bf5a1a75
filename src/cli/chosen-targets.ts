/**
 * Which lock services a command asks: URLs or contexts of the command line, else FENCEPOST_TARGET,
 * else the current context.
 */
import { contextNamed, type ContextsFile } from './config/contexts-file.ts';
import type { Context } from './config/contexts-schema.ts';
import { UsageError, type FencepostError } from '../domain/errors.ts';
import { displayEndpoint, displayTarget, type Endpoint, type Target } from '../domain/target.ts';
import { contextPassword, contextsOf, type ConfigOption } from './contexts.ts';
import { clientVariableHints } from './client-variables.ts';
import type { Io } from './io.ts';
import { givenPassword, withPassword, type PasswordOptions, clientPassword } from './passwords.ts';
import { parseTarget } from '../systems/registry.ts';

export interface ChoiceOptions extends PasswordOptions, ConfigOption {
  readonly target?: readonly string[];
  readonly context?: readonly string[];
  /** The name given is the server's own: no context makes another of it. */
  readonly ownName?: true;
  /** What people call the lock, where the context says that the server's name is another. */
  readonly readableName?: string;
  /** Whose account is used, where a context has two. Default: the one that looks. */
  readonly account?: 'release';
  /** Only the one that looks has the password given: the context names another one for releases. */
  readonly passwordIsReadOnly?: true;
  /** The environment has a password: a word alone before the `@` of a URL is a user name. */
  readonly passwordInEnvironment?: true;
}

export interface ChosenTarget {
  readonly target: Target;
  /** Undefined: it was named by its URL. */
  readonly context: Context | undefined;
}

/** A context that cannot be asked: its password is not where it should be. */
export interface FailedTarget {
  readonly context: Context;
  readonly failure: FencepostError;
}

/**
 * The targets in the order given, with their passwords. FENCEPOST_TARGET counts where the command
 * line names none, its URLs separated by spaces; the current context where that names none either.
 * @throws {UsageError} no target, a bad URL, no such context, both kinds named, an unreadable file
 * @throws {InputFileError} a config file with errors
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

/** As `chosenTargets`; a context that fails by itself is one of the answers. */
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
      definite: true,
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
  // A password of the command line makes the context's own unneeded, and perhaps it is not there.
  const given = options.passwordFile !== undefined || options.askPassword === true;
  const chosen: (ChosenTarget | FailedTarget)[] = [];
  for (const context of contexts) {
    const other = options.account === 'release' ? context.release : undefined;
    const place = given ? undefined : (other ?? context).password;
    try {
      // One after another: each may ask on the terminal.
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
 * The context whose rules a target has: its own, or for one that was named by its URL the production
 * context that has one of its servers: its rules are not passed by leaving its name out. Hosts are
 * compared without resolving them.
 */
export async function rulingContext(
  { target: { endpoints }, context }: ChosenTarget,
  options: ChoiceOptions,
  io: Io,
): Promise<Context | undefined> {
  if (context !== undefined) return context;
  const { byName } = await contextsOf(options, io);
  const requested = endpoints.map(comparable);
  return [...byName.values()].find(
    ({ production, target }) =>
      production && target.endpoints.some((one) => requested.includes(comparable(one))),
  );
}

/** DNS ignores case and a final dot. */
function comparable({ host, port }: Endpoint): string {
  return displayEndpoint({ host: host.toLowerCase().replace(/\.$/, ''), port });
}

/** Those of FENCEPOST_TARGET; undefined: it names none. */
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
    definite: true,
  });
}
