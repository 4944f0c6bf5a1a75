/**
 * Converts replies to facts. A denied or unsupported command gives an unknown fact with a remedy.
 */
import { known, unknown, type Known } from '../../../domain/known.ts';
import { isAclRefusal, isUnknownCommand } from '../client/errors.ts';

/** Parses a reply. Returns unknown if the command was denied or is unsupported. */
export function answered<T>(
  reply: unknown,
  command: string,
  permission: string,
  parse: (reply: unknown, what: string) => T,
): Known<T> {
  if (!(reply instanceof Error)) return known(parse(reply, command));
  if (isAclRefusal(reply)) {
    return unknown(`${command} was refused (NOPERM)`, `grant ${permission}`);
  }
  const remedy = `ask the server's administrator for the output of ${command}`;
  if (isUnknownCommand(reply)) return unknown(`${command} is not supported by this server`, remedy);
  if ('code' in reply && reply.code === 'server-error') {
    return unknown(`${command}: ${reply.message}`, remedy);
  }
  throw reply;
}
