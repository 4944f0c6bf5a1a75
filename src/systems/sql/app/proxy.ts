/** A database proxy has two stages: the decoder, and TLS to the server. */
import type { Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { startRelay } from '../../../chaos/proxy/relay.ts';
import type { OpenWireProxy } from '../../../chaos/proxy/wire.ts';
import type { MayWrite } from '../statements/statement-facts.ts';

/** What the decoder needs to know about the functions of a server. */
export interface FunctionCatalog {
  readonly mayWrite?: MayWrite;
  /** Whether only built-in functions have this name, and none of them changes anything. */
  readonly isPure?: (name: string) => boolean;
  /**
   * Logs in once, and reads the names of the user's functions. MySQL 8 accepts a password without TLS only if the
   * account is in its cache, which FLUSH PRIVILEGES in a setup step empties.
   */
  readonly prepareProxy?: () => Promise<void>;
}

interface ProxyStages {
  readonly openDecoder: (functions: FunctionCatalog) => OpenWireProxy;
  /** Returns the TLS socket to the server. */
  readonly connectServer: (
    client: Socket,
    server: Socket,
    tls: ConnectionOptions,
    host: string,
  ) => Promise<Socket>;
}

export function databaseProxy(stages: ProxyStages): OpenWireProxy {
  return async (upstream: Parameters<OpenWireProxy>[0] & FunctionCatalog, valve) => {
    const { endpoint, tls } = upstream;
    await upstream.prepareProxy?.();
    const back =
      tls &&
      (await startRelay(endpoint, async (client, server) => [
        client,
        await stages.connectServer(client, server, tls, endpoint.host),
      ]));
    const decoder = await stages.openDecoder(upstream)(
      { endpoint: back?.endpoint ?? endpoint },
      valve,
    );
    return {
      ...decoder,
      async close() {
        await Promise.all([decoder.close(), back?.close()]);
      },
    };
  };
}
