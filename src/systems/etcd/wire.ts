/**
 * Decodes etcd calls, over gRPC and over the JSON gateway. A record is a key, or the prefix of a
 * queue with its trailing slash.
 * @see https://github.com/etcd-io/etcd/blob/main/api/etcdserverpb/rpc.proto
 */
import { MessageReader } from './client/protobuf.ts';
import { bytesToText } from '../../domain/text.ts';
import { maskName } from '../../proxy/mask.ts';
import type {
  ClientFrame,
  ServerFrame,
  WireCodec,
  WireReply,
  WireRequest,
} from '../../proxy/wire.ts';

/** A contender's key ends in its lease ID or in another random token. */
export function recordOf(key: string): string {
  return key.replace(/(?<=.\/)(?=.*\d)[\da-f-]{12,}$/i, '');
}

const readMethods = ['Range', 'LeaseTimeToLive', 'Leader'];
const waitingMethods = ['Lock', 'Campaign'];
const keyMethods = ['Range', 'Put', 'DeleteRange', 'Unlock', 'Leader', ...waitingMethods];
const dataMethods = [...keyMethods, ...readMethods, 'Txn', 'LeaseRevoke', 'Resign', 'Proclaim'];
const grpcHeaderBytes = 5;

function requestOf(method: string, keys: readonly string[]): WireRequest {
  if (!dataMethods.includes(method)) return { text: method, effect: 'control' };
  const blocking = waitingMethods.includes(method);
  return {
    text: [method, ...new Set(keys.map(maskName))].join(' '),
    effect: readMethods.includes(method) ? 'read' : 'write',
    records: keys.map((key) => (blocking ? `${key}/` : recordOf(key))),
    blocking,
  };
}

/** Decodes one gRPC call. Each chunk is one message. */
export class EtcdCodec implements WireCodec {
  readonly serial = false;
  readonly #method: string;
  readonly #pending: WireRequest[] = [];

  constructor(path: string) {
    this.#method = /\w*$/.exec(path)?.[0] ?? '';
  }

  fromClient(bytes: Buffer): readonly ClientFrame[] {
    if (bytes[0] !== 0) throw new Error('it uses gRPC compression');
    const message = new MessageReader(bytes.subarray(grpcHeaderBytes));
    const readKeys = this.#method === 'Txn' ? transactionKeys : firstKey;
    const hasKeys = this.#method === 'Txn' || keyMethods.includes(this.#method);
    const request = requestOf(this.#method, hasKeys ? readKeys(message) : []);
    this.#pending.push(request);
    return [{ bytes, request }];
  }

  fromServer(bytes: Buffer): readonly ServerFrame[] {
    const request = this.#pending.shift();
    return [{ bytes, completed: request === undefined ? [] : [[request, this.#reply(bytes)]] }];
  }

  #reply(bytes: Buffer): WireReply {
    const integer = (field: number): bigint => {
      const message = new MessageReader(bytes.subarray(grpcHeaderBytes));
      return readFields(message, [field], () => [message.int64()])[0] ?? 0n;
    };
    if (this.#method === 'Txn' && integer(2) === 0n) {
      return { text: 'comparison failed', status: 'rejected' };
    }
    if (this.#method !== 'LeaseGrant') return { text: 'ok', status: 'accepted' };
    const session = { id: integer(2), timeoutMs: Number(integer(3)) * 1000 };
    return { text: 'ok', status: 'accepted', session };
  }
}

function readFields<T>(
  message: MessageReader,
  wanted: readonly number[],
  read: (field: number) => readonly T[],
): readonly T[] {
  const values: T[] = [];
  for (let field = message.next(); field > 0; field = message.next()) {
    if (wanted.includes(field)) values.push(...read(field));
    else message.skip();
  }
  return values;
}

function firstKey(message: MessageReader): readonly string[] {
  return readFields(message, [1], () => [message.text()]);
}

/** The keys of the success and failure branches. */
function transactionKeys(message: MessageReader): readonly string[] {
  const nestedTransaction = 4;
  const operationKeys = (): readonly string[] =>
    readFields(message, [1, 2, 3, nestedTransaction], (field) =>
      message.message(field === nestedTransaction ? transactionKeys : firstKey),
    );
  return readFields(message, [2, 3], () => message.message(operationKeys));
}

/** A request to the JSON gateway, such as `POST /v3/kv/txn`. Keys are in base64. */
export function describeGatewayRequest(path: string, body: Buffer): WireRequest {
  const name = /(?:lease\/)?\w*$/.exec(path)?.[0].replace('/', '');
  const method = dataMethods.find((known) => known.toLowerCase() === name) ?? 'gateway';
  const keys = [...body.toString().matchAll(/"(?:key|name)"\s*:\s*"([^"]*)"/g)];
  return requestOf(
    method,
    keys.map(([, key = '']) => bytesToText(Buffer.from(key, 'base64'))),
  );
}
