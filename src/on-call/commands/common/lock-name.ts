/**
 * Resolves `CONTEXT/NAME` arguments. Lock names can contain slashes, so the first slash is a
 * separator only if no option selects a target and a context of that name exists. A context can
 * also map a resource name to its lock name.
 */
import { contextNamed } from '../../../cli/config/contexts-file.ts';
import { lockOfResource } from '../../../cli/config/lock-names.ts';
import { urlsOfEnvironment, type ChoiceOptions } from '../../../cli/chosen-targets.ts';
import { contextsOf } from '../../../cli/contexts.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';

export interface NamedLock<Options extends ChoiceOptions> {
  /** The name on the server. */
  readonly name: string;
  /** Includes the context that the argument or the config file selected. */
  readonly options: Options;
}

/**
 * Resolves a lock name argument. A context prefix is explicit, so it takes precedence over
 * FENCEPOST_TARGET and the current context. If either is set, the choice is noted on stderr.
 * @throws {UsageError} the config file cannot be read
 * @throws {InputFileError} the config file is invalid
 */
export async function namedLock<Options extends ChoiceOptions>(
  word: string,
  given: Options,
  io: Io,
): Promise<NamedLock<Options>> {
  const secret = io.env['FENCEPOST_PASSWORD'] ?? '';
  const options = secret === '' ? given : { ...given, passwordInEnvironment: true as const };
  const named = await partedName(word, options, io);
  const [context] = named.options.context ?? [];
  if (context === undefined || options.ownName === true) return named;
  const { lockNames } = contextNamed(context, await contextsOf(options, io));
  const name = lockOfResource(named.name, lockNames);
  if (name === undefined) return named;
  io.err(`fencepost: the lock for the resource "${printable(named.name)}" is ${printable(name)}\n`);
  return { name, options: { ...named.options, readableName: named.name } };
}

async function partedName<Options extends ChoiceOptions>(
  word: string,
  options: Options,
  io: Io,
): Promise<NamedLock<Options>> {
  const whole = { name: word, options };
  if (options.target !== undefined || options.context !== undefined) return whole;
  const fromEnvironment = urlsOfEnvironment(io) !== undefined;
  // Neither part may be empty.
  const slash = options.ownName === true ? -1 : word.slice(0, -1).indexOf('/');
  if (slash < 1 && fromEnvironment) return whole;
  const { byName, current } = await contextsOf(options, io);
  const context = slash < 1 ? '' : word.slice(0, slash);
  if (byName.has(context)) {
    const name = word.slice(slash + 1);
    if (fromEnvironment || current !== undefined) {
      io.err(`fencepost: using "${printable(name)}" of context ${context}; `);
      io.err('add --target or --context to treat the whole argument as the lock name\n');
    }
    return { name, options: { ...options, context: [context] } };
  }
  // Pin the context, so that suggested commands still apply if the current one changes.
  if (fromEnvironment || current === undefined) return whole;
  return { name: word, options: { ...options, context: [current] } };
}
