/** Derives the denied action and the required permissions from a NOPERM error. */
import { stringToText, type Text } from '../../../base/domain/text.ts';

function refusedCommand(text: string): Text | undefined {
  const command = /'([^']+)' command|run the '([^']+)'/.exec(text);
  const name = command?.[1] ?? command?.[2];
  return name === undefined ? undefined : stringToText(name);
}

/** `run client|list`, `access one of the keys`. */
export function refusedAction(text: string): string {
  const command = refusedCommand(text);
  if (command !== undefined) return `run ${command}`;
  if (/channel/i.test(text)) return 'use one of the channels';
  return 'access one of the keys';
}

/** All permissions for inspection. An account that lacks one often lacks others. */
export const inspectorRights =
  '+@read -keys +info +role +time +eval_ro +evalsha_ro +client|list +client|setname +pubsub|numsub +pubsub|shardnumsub +pubsub|channels +pubsub|shardchannels +ping +command|info';

export function permissionRemedy(text: string, doing: 'connect' | 'read' | 'write'): string {
  const command = refusedCommand(text);
  if (command === undefined) {
    return 'grant a matching key or channel pattern (ACL SETUSER … ~pattern &pattern)';
  }
  const needed = command.startsWith('cluster|')
    ? `grant ${[...new Set([`+${command}`, '+cluster|slots', '+cluster|info'])].join(' ')}`
    : `grant +${command}`;
  // This wording is that of Redis 6, which has no read-only scripts.
  const rights = text.includes('or its subcommand')
    ? inspectorRights.replaceAll(/ \+\w+_ro/g, '')
    : inspectorRights;
  return doing === 'write' ? needed : `${needed}\npermissions for inspection: ${rights}`;
}
