/** On a Unix socket, all clients have one address. So the entrance of a lab server notes their IDs. */
import type { Socket } from 'node:net';
import { readBytes } from '../../../chaos/proxy/relay.ts';
import { askEntranceThread, hasEntranceThread } from './entrance-thread.ts';

const relayed = new Set<{
  readonly port: unknown;
  readonly address: string;
  readonly id: string;
}>();

export async function noteRelayedClient(client: Socket, server: Socket): Promise<void> {
  const origin = {
    port: client.localPort,
    address: `${client.remoteAddress}:${client.remotePort}`,
  };
  server.write('CLIENT ID\r\n');
  let reply = '';
  while (!reply.endsWith('\n')) reply += (await readBytes(server, 1)).toString();
  const entry = { ...origin, id: reply.slice(1).trim() };
  relayed.add(entry);
  server.once('close', () => relayed.delete(entry));
}

/** The ID of each relayed client of the server at `port`, by the client's own address. */
export async function relayedClients(port: number): Promise<ReadonlyMap<string, string>> {
  const other = hasEntranceThread()
    ? await askEntranceThread({ verb: 'clients', port })
    : undefined;
  const own = [...relayed].filter((one) => one.port === port);
  return new Map([
    ...own.map(({ address, id }) => [address, id] as const),
    ...(other?.clients ?? []),
  ]);
}
