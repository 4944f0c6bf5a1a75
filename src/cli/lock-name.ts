/**
 * `CONTEXT/NAME`: a lock by its context and its name. Names of locks have slashes of their own, so
 * that the first one parts them only where nothing else says what is asked, and where the config
 * file has a context of that name. A context may also call the lock of a resource by another name than
 * people do.
 */
import { contextNamed } from './config/contexts-file.ts';
import { lockOfResource } from './config/lock-names.ts';
import { urlsOfEnvironment, type ChoiceOptions } from './chosen-targets.ts';
import { contextsOf } from './contexts.ts';
import { printable } from '../platform/terminal/escape.ts';
import type { Io } from './io.ts';

export interface NamedLock<Options extends ChoiceOptions> {
  /** As the server knows it. */
  readonly name: string;
  /** They name the context that the word, or the config file, meant. */
  readonly options: Options;
}

/**
 * What a word means as the name of a lock. The context in front of a name comes before
 * FENCEPOST_TARGET and the current context: it stands in this very command line. Where one of those
 * is set, it is said on stderr how the word was read.
 * @throws {UsageError} the config file cannot be read @throws {InputFileError} it has errors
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
  io.err(`fencepost: the lock of "${printable(named.name)}" is ${printable(name)}\n`);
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
  // What is typed next must mean the same, whichever context is the current one by then.
  if (fromEnvironment || current === undefined) return whole;
  return { name: word, options: { ...options, context: [current] } };
}
