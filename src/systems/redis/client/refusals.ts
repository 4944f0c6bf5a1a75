/** Distinguishes a command that the account may not run from one that the server lacks. */
import { unknown, type Known } from '../../../domain/known.ts';
import { isAclRefusal, isUnknownCommand, rootCause } from './errors.ts';

/** Whether the command itself was rejected before it ran, whatever its keys. */
export function isCommandUnavailable(reply: unknown): boolean {
  if (!(reply instanceof Error)) return false;
  const { message } = rootCause(reply);
  if (/user_script|(?:from|in|running|executing the) (?:lua )?script/i.test(message)) return false;
  return isUnknownCommand(reply) || (isAclRefusal(reply) && message.includes(' command'));
}

/** Why CLIENT LIST failed. @throws any other error than a refusal or a missing command */
export function clientsUnknown(error: Error): Known<never> {
  if (isUnknownCommand(error)) return unknown('the server has no CLIENT LIST command');
  if (isAclRefusal(error))
    return unknown('this account lacks permission to list the clients', 'grant +client|list');
  throw error;
}
