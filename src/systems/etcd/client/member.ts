/**
 * One member of an etcd cluster behind etcd3, with everything taken out that acts by itself: no
 * retries, no circuit breaker, no proxy from the environment, no second try for a refused token.
 * etcd3 is loaded with the first call that needs it; a listing needs none.
 */
import { isIP } from 'node:net';
import { rootCertificates } from 'node:tls';
import {
  Client,
  credentials as channelCredentials,
  InterceptingCall,
  Metadata,
  status,
  type CallOptions,
  type ChannelOptions,
  type Interceptor,
} from '@grpc/grpc-js';
import type { Etcd3, IOptions } from 'etcd3';
import { displayEndpoint, type Endpoint, type TlsOptions } from '../../../domain/target.ts';
import { readTlsFiles } from '../../../platform/tls-files.ts';
import type { UnaryCall } from './reads.ts';
import { tokenRefusal } from './errors.ts';
import { MessageReader } from './protobuf.ts';

/** The part of etcd3 that fencepost uses: the plain calls, none of its helpers. */
export type EtcdApi = Pick<
  Etcd3,
  'kv' | 'leaseClient' | 'watchClient' | 'maintenance' | 'cluster' | 'auth' | 'close'
>;

/** TLS files, read once. */
export interface Credentials {
  readonly options: Pick<IOptions, 'credentials'>;
  readonly serverName: string | undefined;
}

/** @throws {UsageError} `bad-tls-file` */
export function readCredentials(tls: TlsOptions): Credentials {
  const { ca = Buffer.from(rootCertificates.join('\n')), cert, key } = readTlsFiles(tls);
  return {
    options: {
      credentials: {
        rootCertificate: ca,
        ...(key === undefined ? {} : { privateKey: key }),
        ...(cert === undefined ? {} : { certChain: cert }),
      },
    },
    serverName: tls.serverName,
  };
}

const channelOptions: ChannelOptions = {
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.enable_http_proxy': 0,
  // A broken member is asked again soon, and never through the state of somebody else's channel.
  'grpc.use_local_subchannel_pool': 1,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  // Finds a half-open connection under a long watch; etcd tolerates one ping in five seconds.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5000,
  'grpc.max_receive_message_length': 32 * 1024 * 1024,
};

/** Opens nothing yet: the first call connects. */
export class Member {
  /** `host:port`. */
  readonly name: string;
  readonly #credentials: Credentials | undefined;
  readonly #channel: ChannelOptions;
  #client: Client | undefined;
  #api: Promise<EtcdApi> | undefined;

  constructor(endpoint: Endpoint, credentials: Credentials | undefined) {
    this.name = displayEndpoint(endpoint);
    this.#credentials = credentials;
    const serverName = credentials?.serverName;
    this.#channel = {
      ...channelOptions,
      ...(serverName === undefined
        ? {}
        : {
            'grpc.ssl_target_name_override': serverName,
            'grpc.default_authority': serverName,
          }),
    };
    // gRPC gives an address as the TLS server name; Node warns of that, and the user can do nothing.
    if (credentials !== undefined && isIP(endpoint.host) !== 0) {
      Object.assign(process, { noDeprecation: true });
    }
  }

  /** etcd3, for every call but those of a listing. */
  api(): Promise<EtcdApi> {
    return (this.#api ??= this.#openApi());
  }

  /** One call of a listing. Rejects with gRPC's error. */
  request<Q, A>(call: UnaryCall<Q, A>, request: Q, setup: CallSetup): Promise<A> {
    const client = (this.#client ??= this.#openClient());
    const { signal } = setup;
    return new Promise((resolve, reject) => {
      const cancel = (): void => {
        sent.cancel();
      };
      const sent = client.makeUnaryRequest(
        call.path,
        (requested: Q) => call.write(requested),
        (bytes) => call.read(new MessageReader(bytes)),
        request,
        metadataOf(setup),
        deadlineOf(setup),
        (error, reply) => {
          signal.removeEventListener('abort', cancel);
          if (error === null && reply !== undefined) {
            resolve(reply);
            return;
          }
          // As etcd3 does: the next call connects at once instead of waiting for its turn.
          if (error?.code === status.UNAVAILABLE) this.#drop(client);
          reject(error ?? new Error('a call ended without a reply'));
        },
      );
      signal.addEventListener('abort', cancel, { once: true });
      if (signal.aborted) cancel();
    });
  }

  close(): void {
    this.#client?.close();
    void this.#api?.then((api) => {
      api.close();
    });
  }

  #drop(client: Client): void {
    if (this.#client !== client) return;
    this.#client = undefined;
    client.close();
  }

  #openClient(): Client {
    const { rootCertificate, privateKey, certChain } = {
      ...this.#credentials?.options.credentials,
    };
    const credentials =
      this.#credentials === undefined
        ? channelCredentials.createInsecure()
        : channelCredentials.createSsl(rootCertificate, privateKey, certChain);
    return new Client(this.name, credentials, this.#channel);
  }

  async #openApi(): Promise<EtcdApi> {
    const [{ Etcd3 }, { noop }] = await Promise.all([import('etcd3'), import('cockatiel')]);
    return new Etcd3({
      hosts: [`${this.#credentials === undefined ? 'http' : 'https'}://${this.name}`],
      faultHandling: { host: () => noop, global: noop },
      ...this.#credentials?.options,
      grpcOptions: this.#channel,
    });
  }
}

export interface CallSetup {
  readonly token: string | undefined;
  /** Fails at once instead of waiting when the member sees no leader. */
  readonly requireLeader: boolean;
  readonly signal: AbortSignal;
  /** Undefined for streams, which have no deadline. */
  readonly timeoutMs: number | undefined;
}

function deadlineOf({ timeoutMs }: CallSetup): CallOptions {
  return timeoutMs === undefined ? {} : { deadline: Date.now() + timeoutMs };
}

function metadataOf({ requireLeader, token }: CallSetup, metadata = new Metadata()): Metadata {
  if (requireLeader) metadata.set('hasleader', 'true');
  if (token !== undefined) metadata.set('token', token);
  return metadata;
}

/** What a call of etcd3 needs to have a deadline, the token and the caller's signal. */
export function callOptions(setup: CallSetup): CallOptions {
  return { ...deadlineOf(setup), interceptors: [interceptor(setup)] };
}

function interceptor(setup: CallSetup): Interceptor {
  const { signal } = setup;
  return (options, nextCall) => {
    const call = new InterceptingCall(nextCall(options), {
      start(metadata, _listener, next) {
        next(metadataOf(setup, metadata), {
          onReceiveStatus(reply, nextStatus) {
            signal.removeEventListener('abort', cancel);
            nextStatus({
              ...reply,
              details: reply.details.replace(tokenRefusal.theirs, tokenRefusal.ours),
            });
          },
        });
      },
    });
    const cancel = (): void => {
      call.cancelWithStatus(status.CANCELLED, 'interrupted');
    };
    signal.addEventListener('abort', cancel, { once: true });
    if (signal.aborted) cancel();
    return call;
  };
}
