/**
 * The first process of a private network. It opens sockets in the network, and passes them to
 * fencepost, so no request goes through it. When fencepost ends, even by SIGKILL, it ends the network.
 */
import { once } from 'node:events';
import { chmodSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, isIPv6, Server, Socket, type AddressInfo } from 'node:net';
import { basename, join } from 'node:path';
import { systemCode } from '../../../base/domain/errors.ts';
import type { Endpoint } from '../../../base/domain/target.ts';
import { processIds } from '../../../base/platform/processes/proc-table.ts';
import { signalFound } from '../../../base/platform/processes/tagged-processes.ts';
import { statOf } from '../host-sockets.ts';
import type { Attempts, KeeperReply, KeeperRequest, KeeperSettings } from '../messages.ts';
import { Firewall } from './firewall.ts';
import { configureInterfaces, isOwnHost, ownAddress } from './interfaces.ts';
import { Mounts } from './mounts.ts';
import { Names } from './names.ts';

const settings = JSON.parse(process.argv[2] ?? '') as KeeperSettings;
const namespace = statOf('/proc/self/ns/net')?.ino;
// Everything below would otherwise change the network of the machine, or kill its processes.
if (namespace === undefined || namespace === settings.outerNamespace)
  throw new Error('the keeper is not in a network namespace of its own');

const mounts = new Mounts(settings);
process
  .on('disconnect', () => process.exit())
  .on('exit', () => {
    killOthers();
    mounts.removePlaceholders();
    rmSync(settings.folder, { recursive: true, force: true });
  });
// The event may have passed while this module was loading.
if (!process.connected) process.exit();

configureInterfaces(settings.tools.ip);
const firewall = new Firewall(settings.tools.nft);
const names = new Names();
await names.serve();
mounts.bind(
  Object.entries(names.files).map(([target, text]) => {
    const source = join(settings.folder, basename(target));
    writeFileSync(source, text);
    chmodSync(source, 0o644);
    return { source, target, isRequired: false };
  }),
);

process.on('message', (request: KeeperRequest & { readonly id: number }) => {
  const { id } = request;
  serve(request).then(
    (value) => {
      if (value instanceof Server) reply({ id }, value, () => value.close());
      else if (value instanceof Socket) reply({ id }, value);
      else reply({ id, value });
    },
    (error: unknown) => {
      const message = error instanceof Error ? error.message : '';
      reply({ id, error: { code: systemCode(error, 'EIO'), message } });
    },
  );
});
reply({ id: 0 });

/** A reply fails only if fencepost has ended, which `disconnect` handles. */
function reply(message: KeeperReply, handle?: Server | Socket, onSent = (): unknown => null): void {
  process.send?.(message, handle, {}, onSent);
}

async function serve(request: KeeperRequest): Promise<unknown> {
  switch (request.verb) {
    case 'listen':
      return listen(request.at);
    case 'connect':
      return connectTo(request.to);
    case 'destination': {
      const destination = firewall.destinationOf(request.clientPort);
      return destination && named(destination);
    }
    case 'attempts':
      return namedAttempts(firewall.attempts());
    case 'mount':
      mounts.bind(request.mounts);
      return undefined;
    case 'clear':
      killOthers();
      return undefined;
  }
}

async function listen({ host: name, port }: Endpoint): Promise<Server> {
  const host = names.addressOf(name);
  const server = createServer();
  if (isOwnHost(host)) {
    await once(server.listen(port, host), 'listening');
    return server;
  }
  await once(server.listen(0, isIPv6(host) ? '::1' : '127.0.0.1'), 'listening');
  firewall.redirect({ host, port }, (server.address() as AddressInfo).port);
  return server;
}

async function connectTo({ host, port }: Endpoint): Promise<Socket | undefined> {
  if (!isOwnHost(names.addressOf(host))) return undefined;
  // What the server sends first must stay in the kernel until fencepost has the socket.
  const socket = connect({ host, port, autoSelectFamily: true }).pause();
  await once(socket, 'connect');
  return socket;
}

function named({ host, port }: Endpoint): Endpoint {
  const isLocalhost = ['127.0.0.1', '::1', ownAddress].includes(host);
  return { host: isLocalhost ? 'localhost' : names.nameOf(host), port };
}

function namedAttempts({ refused, served, datagrams }: Attempts): Attempts {
  return {
    refused: refused.map(named),
    served: served.map(named),
    datagrams: datagrams.map(named),
  };
}

function killOthers(): void {
  const isOther = (pid: number): boolean =>
    pid !== process.pid && statOf(`/proc/${pid}/ns/net`)?.ino === namespace;
  signalFound(() => processIds().filter(isOther), 'SIGKILL');
}
