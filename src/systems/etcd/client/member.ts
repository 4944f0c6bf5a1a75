/**
 * An etcd3 client for one member. Retries, the circuit breaker, proxy environment variables and
 * automatic reauthentication are disabled.
 */
import { isIP } from 'node:net';
import { rootCertificates } from 'node:tls';
import {
  Channel,
  connectivityState,
  InterceptingCall,
  status,
  type CallOptions,
  type ChannelOptions,
  type Interceptor,
} from '@grpc/grpc-js';
import { noop } from 'cockatiel';
import { Etcd3, type IOptions } from 'etcd3';
import { displayEndpoint, type Endpoint, type TlsOptions } from '../../../base/domain/target.ts';
import { readTlsFiles } from '../../../base/platform/tls-files.ts';
import { tokenRefusal } from './errors.ts';

/** The raw RPC clients of etcd3. Its helpers are not used. */
export type EtcdApi = Pick<
  Etcd3,
  'kv' | 'leaseClient' | 'watchClient' | 'maintenance' | 'cluster' | 'auth' | 'close'
>;

/** One request, to be sent to any member. */
export type Call<T> = (api: EtcdApi, options: CallOptions) => Promise<T>;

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
  // Reconnect to a failed member quickly, and share no backoff state with other channels.
  'grpc.use_local_subchannel_pool': 1,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  // Detects a half-open connection during a long watch. etcd allows one ping per five seconds.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5000,
  'grpc.max_receive_message_length': 32 * 1024 * 1024,
};

/** Connects on the first call. */
export class EtcdMember {
  /** `host:port`. */
  readonly name: string;
  readonly #credentials: Credentials | undefined;
  readonly #options: ChannelOptions;
  #channels: Channel[] = [];
  #api: EtcdApi | undefined;

  constructor(endpoint: Endpoint, credentials: Credentials | undefined) {
    this.name = displayEndpoint(endpoint);
    this.#credentials = credentials;
    const serverName = credentials?.serverName;
    this.#options = {
      ...channelOptions,
      ...(serverName === undefined
        ? {}
        : {
            'grpc.ssl_target_name_override': serverName,
            'grpc.default_authority': serverName,
          }),
    };
    // gRPC sends the IP as the TLS server name, which causes a Node warning that users cannot fix.
    if (credentials !== undefined && isIP(endpoint.host) !== 0) {
      Object.assign(process, { noDeprecation: true });
    }
  }

  get isConnected(): boolean {
    return this.#channels.some(
      (one) => one.getConnectivityState(false) === connectivityState.READY,
    );
  }

  api(): EtcdApi {
    this.#api ??= new Etcd3({
      hosts: [`${this.#credentials === undefined ? 'http' : 'https'}://${this.name}`],
      faultHandling: { host: () => noop, global: noop },
      ...this.#credentials?.options,
      grpcOptions: { ...this.#options, channelFactoryOverride: this.#openChannel.bind(this) },
    });
    return this.#api;
  }

  close(): void {
    // etcd3 waits one second for a channel that is still connecting, which would delay the exit.
    for (const channel of this.#channels) channel.close();
    this.#api?.close();
  }

  #openChannel(...settings: ConstructorParameters<typeof Channel>): Channel {
    const channel = new Channel(...settings);
    const isOpen = (other: Channel): boolean =>
      other.getConnectivityState(false) !== connectivityState.SHUTDOWN;
    this.#channels = [...this.#channels.filter(isOpen), channel];
    return channel;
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

/** Builds the etcd3 call options for a deadline, an auth token and an abort signal. */
export function callOptions(setup: CallSetup): CallOptions {
  const deadline = setup.timeoutMs === undefined ? {} : { deadline: Date.now() + setup.timeoutMs };
  return { ...deadline, interceptors: [interceptor(setup)] };
}

function interceptor({ signal, requireLeader, token }: CallSetup): Interceptor {
  return (options, nextCall) => {
    const call = new InterceptingCall(nextCall(options), {
      start(metadata, _listener, next) {
        if (requireLeader) metadata.set('hasleader', 'true');
        if (token !== undefined) metadata.set('token', token);
        next(metadata, {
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
