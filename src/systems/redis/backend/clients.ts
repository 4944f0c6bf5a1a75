/** The connections of one Redis server, from CLIENT LIST. */
import { type Known } from '../../../base/domain/known.ts';
import type { RequestOptions, Sender } from '../client/connection.ts';
import { answered } from '../client/support.ts';
import { asBuffer, parsePairs } from '../client/replies.ts';

export interface ClientRow {
  readonly id: string;
  readonly address: string;
  readonly name: string;
  /** Its current or last command, in lower case. */
  readonly command: string;
  readonly flags: string;
  readonly database: number;
  readonly ageMs: number;
  readonly idleMs: number;
  /** The total length of the words of a command that has not finished. */
  readonly commandBytes: number;
}

/** Unknown if the account or the server lacks the command. */
export async function listClients(
  sender: Sender,
  how: RequestOptions,
): Promise<Known<readonly ClientRow[]>> {
  const [answer] = await sender.sendAll([['CLIENT', 'LIST']], how);
  return answered(answer, 'CLIENT LIST', (reply, command) => {
    const lines = asBuffer(reply, command).toString().split('\n');
    return lines.filter((line) => line !== '').map(parseClient);
  });
}

function parseClient(line: string): ClientRow {
  const fields = parsePairs(line, / /, '=');
  const number = (name: string): number => Number(fields.get(name) ?? 0);
  return {
    id: fields.get('id') ?? '?',
    address: fields.get('addr') ?? '',
    name: fields.get('name') ?? '',
    command: fields.get('cmd') ?? '',
    flags: fields.get('flags') ?? '',
    database: number('db'),
    ageMs: number('age') * 1000,
    idleMs: number('idle') * 1000,
    commandBytes: number('argv-mem'),
  };
}
