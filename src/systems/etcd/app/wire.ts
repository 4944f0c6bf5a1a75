/**
 * Decodes etcd calls over gRPC. A record is a key, or the prefix of a queue with its trailing slash.
 * @see https://github.com/etcd-io/etcd/blob/main/api/etcdserverpb/rpc.proto
 */
import type { ITxnRequest } from 'etcd3';
import { decodeFrame, encodeFrame } from '../client/messages.ts';
import { bytesToText } from '../../../base/domain/text.ts';
import { memberProxy } from '../../../chaos/proxy/proxy-group.ts';
import { maskName } from '../../../chaos/proxy/mask.ts';
import type {
  ClientFrame,
  ProxyRoutes,
  ServerFrame,
  WireCodec,
  WireReply,
  WireRequest,
} from '../../../chaos/proxy/wire.ts';

/** A contender's key ends in its lease ID or in another random token. */
export function recordOf(key: string): string {
  return key.replace(/(?<=.\/)(?=.*\d)[\da-f-]{12,}$/i, '');
}

const readMethods = ['Range', 'LeaseTimeToLive', 'Leader'];
const waitingMethods = ['Lock', 'Campaign'];
const keyMethods = ['Range', 'Put', 'DeleteRange', 'Unlock', 'Leader', ...waitingMethods];
const dataMethods = [...keyMethods, ...readMethods, 'Txn', 'LeaseRevoke', 'Resign', 'Proclaim'];

/** The methods that the proxy does more than pass on. */
export const knownMethods = [...dataMethods, 'LeaseKeepAlive', 'LeaseGrant', 'MemberList'];

/** @param responses those of the branch that was executed. Either branch may write, or only read. */
export function txnReply(succeeded: boolean, responses: readonly object[]): WireReply {
  const wrote = responses.some((response) => !('response_range' in response));
  return {
    text: succeeded ? 'ok' : 'comparison failed',
    status: succeeded ? 'accepted' : 'rejected',
    effect: wrote ? 'wrote' : 'wrote-nothing',
  };
}

export function requestOf(method: string, keys: readonly string[]): WireRequest {
  if (method === 'LeaseKeepAlive') return { text: method, effect: 'control', keepalive: true };
  if (method === 'LeaseGrant') return { text: method, effect: 'control', opens: 'lease' };
  if (method === 'Watch') return { text: method, effect: 'control', opens: 'subscription' };
  if (!dataMethods.includes(method)) return { text: method, effect: 'control' };
  const blocking = waitingMethods.includes(method);
  return {
    text: [method, ...new Set(keys.map(maskName))].join(' '),
    effect: readMethods.includes(method) ? 'read' : 'write',
    records: keys.map((key) => (blocking ? `${key}/` : recordOf(key))),
    blocking,
    ...(!blocking && !readMethods.includes(method) && { keys }),
    ...(method === 'Put' && { condition: 'none' }),
  };
}

/** Decodes one gRPC call. Each chunk is one message. */
export class EtcdCodec implements WireCodec {
  readonly serial = false;
  readonly #method: string;
  readonly #pending: WireRequest[] = [];
  readonly #routes: ProxyRoutes | undefined;

  constructor(path: string, routes?: ProxyRoutes) {
    this.#routes = routes;
    this.#method = /\w*$/.exec(path)?.[0] ?? '';
  }

  fromClient(bytes: Buffer): readonly ClientFrame[] {
    if (bytes[0] !== 0) throw new Error('it uses gRPC compression');
    const request = requestOf(this.#method, requestKeys(this.#method, bytes));
    this.#pending.push(request);
    return [{ bytes, request }];
  }

  fromServer(frame: Buffer): readonly ServerFrame[] {
    const bytes =
      this.#method === 'MemberList' && this.#routes !== undefined
        ? rewriteMembers(frame, this.#routes)
        : frame;
    const request = this.#pending.shift();
    return [{ bytes, completed: request === undefined ? [] : [[request, this.#reply(bytes)]] }];
  }

  #reply(bytes: Buffer): WireReply {
    if (this.#method === 'Txn') {
      const { succeeded = false, responses = [] } = decodeFrame('TxnResponse', bytes);
      return txnReply(succeeded, responses);
    }
    if (this.#method !== 'LeaseGrant') return { text: 'ok', status: 'accepted' };
    const { ID = 0, TTL = 0 } = decodeFrame('LeaseGrantResponse', bytes);
    const session = { id: BigInt(ID), timeoutMs: Number(TTL) * 1000 };
    return { text: 'ok', status: 'accepted', session };
  }
}

/** A client with auto-sync replaces its endpoints with the members' client URLs. */
export function proxyUrl(clientUrl: string, routes: ProxyRoutes): string {
  return `http://${memberProxy(routes, clientUrl.replace(/^\w+:\/\//, ''))}`;
}

function rewriteMembers(frame: Buffer, routes: ProxyRoutes): Buffer {
  const list = decodeFrame('MemberListResponse', frame);
  // A member that has not started has no URLs.
  for (const member of list.members?.filter((one) => 'clientURLs' in one) ?? []) {
    member.clientURLs = member.clientURLs.map((url) => proxyUrl(url, routes));
  }
  return encodeFrame('MemberListResponse', list);
}

function requestKeys(method: string, frame: Buffer): readonly string[] {
  if (method === 'Txn') return transactionKeys(decodeFrame('TxnRequest', frame));
  return keyMethods.includes(method) ? keyOf(decodeFrame('KeyedRequest', frame)) : [];
}

function keyOf(request: { key?: Buffer } | undefined): readonly string[] {
  return request?.key === undefined ? [] : [bytesToText(request.key)];
}

/** The keys of the success and failure branches. */
function transactionKeys({ success = [], failure = [] }: ITxnRequest): readonly string[] {
  return [...success, ...failure].flatMap((operation) =>
    operation.request_txn === undefined
      ? keyOf(operation.request_range ?? operation.request_put ?? operation.request_delete_range)
      : transactionKeys(operation.request_txn),
  );
}
