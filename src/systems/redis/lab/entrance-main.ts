/** The thread that relays the ports of Sentinel labs. */
import { parentPort } from 'node:worker_threads';
import { openEntrance } from '../../../chaos/lab/entrance.ts';
import { noteRelayedClient, relayedClients } from '../client/relayed-clients.ts';
import type { EntranceReply, EntranceRequest } from '../client/entrance-thread.ts';

const closers = new Map<number, () => void>();

async function serve(request: EntranceRequest): Promise<EntranceReply['clients']> {
  const { port } = request;
  if (request.verb === 'open')
    closers.set(
      port,
      await openEntrance(request, { to: request.to, introduce: noteRelayedClient }),
    );
  if (request.verb === 'close') closers.get(port)?.();
  return relayedClients(port);
}

parentPort?.on('message', ({ id, ...request }: EntranceRequest & { readonly id: number }) => {
  const reply = (content: Omit<EntranceReply, 'id'>): void => {
    parentPort?.postMessage({ id, ...content });
  };
  serve(request).then(
    (clients) => {
      reply({ clients });
    },
    (error: unknown) => {
      reply({ error });
    },
  );
});
