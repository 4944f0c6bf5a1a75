/**
 * Decodes a ZooKeeper client's connection. A record is the path of a node, or the path of a queue's
 * parent with a trailing slash. Paths include the client's chroot.
 * @see apache/zookeeper zookeeper-jute/src/main/resources/zookeeper.jute
 */
import { juteFrames, JuteReader } from '../client/jute.ts';
import { stringToText } from '../../../base/domain/text.ts';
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
import { tcpWireProxy } from '../../../chaos/proxy/tcp-proxy.ts';
import { isPlainText } from '../framing.ts';

/** Operations whose first field is a path, by opcode. */
const pathOperations: Readonly<Record<number, string>> = {
  1: 'create',
  2: 'delete',
  3: 'exists',
  4: 'getData',
  5: 'setData',
  6: 'getACL',
  7: 'setACL',
  8: 'getChildren',
  9: 'sync',
  12: 'getChildren',
  13: 'check',
  15: 'create',
  19: 'create',
  21: 'create',
};
const opcodes = { exists: 3, multi: 14, createWithTtl: 21, closeSession: -11 } as const;
const sequentialModes = [2, 3, 6];
const ephemeralModes = [1, 3];
const errorNames = new Map([
  [-101, 'NONODE'],
  [-103, 'BADVERSION'],
  [-110, 'NODEEXISTS'],
  [-111, 'NOTEMPTY'],
  [-112, 'SESSIONEXPIRED'],
]);

/** OPERATIONTIMEOUT. A ZooKeeper error has no message. */
const injectedCode = -7;

const readConfig = 'getData /zookeeper/config';

export const sequenceSuffix = /\d{10}$/;

export class ZooKeeperCodec implements WireCodec {
  readonly serial = true;
  readonly #requests = juteFrames();
  readonly #replies = juteFrames();
  readonly #pending: WireRequest[] = [];
  readonly #failed = new WeakSet<WireRequest>();
  #connect: WireRequest | undefined;
  #isText: boolean | undefined;
  readonly #routes: ProxyRoutes | undefined;

  constructor(routes: ProxyRoutes | undefined) {
    this.#routes = routes;
  }

  fromClient(chunk: Buffer): readonly ClientFrame[] {
    if (chunk.length > 0) this.#isText ??= isPlainText(chunk);
    if (this.#isText === true) return [{ bytes: chunk }];
    return this.#requests.push(chunk).map((bytes) => {
      const request: WireRequest =
        this.#connect === undefined
          ? { text: 'connect', effect: 'control' }
          : decodeRequest(new JuteReader(bytes));
      this.#connect ??= request;
      this.#pending.push(request);
      const fail = (): Buffer => {
        this.#failed.add(request);
        return harmlessRequest(bytes);
      };
      return { bytes, request, fail };
    });
  }

  /** Requests are forwarded one at a time, so every frame but a watch event answers the oldest. */
  fromServer(chunk: Buffer): readonly ServerFrame[] {
    if (this.#isText === true) return [{ bytes: chunk, completed: [] }];
    return this.#replies.push(chunk).map((frame) => {
      const isWatchEvent = new JuteReader(frame).int() === -1;
      const request = isWatchEvent ? undefined : this.#pending.shift();
      if (request === undefined) return { bytes: frame, completed: [] };
      const bytes = this.#failed.has(request) ? injectedError(frame) : frame;
      const reader = new JuteReader(bytes);
      reader.int(); // xid, or protocol version
      const reply = request === this.#connect ? connectReply(reader) : decodeReply(reader, request);
      const isConfig = request.text === readConfig && reply.status === 'accepted';
      return {
        bytes: isConfig && this.#routes !== undefined ? rewriteConfig(bytes, this.#routes) : bytes,
        completed: [[request, reply]],
      };
    });
  }
}

/** `exists /` without a watch, with the xid of `frame`. Its reply keeps the order and has a current zxid. */
function harmlessRequest(frame: Buffer): Buffer {
  const request = Buffer.alloc(18);
  request.writeInt32BE(request.length - 4, 0);
  frame.copy(request, 4, 4, 8);
  request.writeInt32BE(opcodes.exists, 8);
  request.writeInt32BE(1, 12);
  request.write('/', 16);
  return request;
}

/** An error is the frame length, xid, zxid and error code. */
function injectedError(frame: Buffer): Buffer {
  const reply = Buffer.from(frame.subarray(0, 20));
  reply.writeInt32BE(reply.length - 4, 0);
  reply.writeInt32BE(injectedCode, 16);
  return reply;
}

/**
 * Curator replaces its connection string with the client addresses in the ensemble's configuration.
 * A line is `server.ID=HOST:PORT:PORT:ROLE;CLIENT_HOST:CLIENT_PORT`.
 */
function rewriteConfig(frame: Buffer, routes: ProxyRoutes): Buffer {
  // After the frame length, xid, zxid, error code and data length.
  const start = 24;
  const end = start + Math.max(0, frame.readInt32BE(start - 4));
  const config = frame
    .toString('latin1', start, end)
    .replace(
      /^(server\.\d+=(.*?):\d+:\d+[^;\n]*;)(.+)$/gm,
      (_, peer: string, host: string, client: string) =>
        peer + memberProxy(routes, client.replace(/^0\.0\.0\.0/, host)),
    );
  const rewritten = Buffer.concat([
    frame.subarray(0, start),
    Buffer.from(config, 'latin1'),
    frame.subarray(end),
  ]);
  rewritten.writeInt32BE(rewritten.length - 4, 0);
  rewritten.writeInt32BE(config.length, start - 4);
  return rewritten;
}

function decodeRequest(reader: JuteReader): WireRequest {
  reader.int(); // xid
  const opcode = reader.int();
  if (opcode === opcodes.closeSession) return { text: 'closeSession', effect: 'write' };
  if (opcode !== opcodes.multi) return decodeOperation(opcode, reader);
  const operations: WireRequest[] = [];
  for (let type = reader.int(); !reader.bool(); type = reader.int()) {
    reader.int(); // error code
    operations.push(decodeOperation(type, reader));
  }
  return {
    text: `multi (${operations.map(({ text }) => text).join(', ')})`,
    effect: 'write',
    records: operations.flatMap(({ records }) => records ?? []),
    keys: operations.flatMap(({ keys }) => keys ?? []),
    removes: operations.flatMap(({ removes }) => removes ?? []),
  };
}

const pingOpcode = 11;

function decodeOperation(opcode: number, reader: JuteReader): WireRequest {
  if (opcode === pingOpcode) return { text: 'ping', effect: 'control', keepalive: true };
  const name = pathOperations[opcode];
  if (name === undefined) return { text: `opcode ${opcode}`, effect: 'control' };
  const path = reader.string();
  const mode = name === 'create' ? readCreateMode(opcode, reader) : undefined;
  const inQueue = mode === undefined ? sequenceSuffix.test(path) : sequentialModes.includes(mode);
  if (name === 'setData') reader.bytes();
  if (['setData', 'delete', 'check'].includes(name)) reader.int(); // version
  const record = inQueue ? path.replace(/[^/]*$/, '') : path;
  return {
    text: `${name} ${maskName(stringToText(record))}${inQueue ? '*' : ''}`,
    ...effectOf(name, name === 'create' ? record : path),
    records: [record],
    ...lifetimeOf(mode),
    removes: name.startsWith('delete') ? [path] : [],
    setup: name.startsWith('get') && path === '/zookeeper/config',
  };
}

function effectOf(operation: string, key: string): Pick<WireRequest, 'effect' | 'keys'> {
  const writes = /^(?:create|delete|set)/.test(operation);
  return writes ? { effect: 'write', keys: [key] } : { effect: 'read' };
}

function lifetimeOf(createMode: number | undefined): Pick<WireRequest, 'isPersistent'> {
  if (createMode === undefined || ephemeralModes.includes(createMode)) return {};
  return { isPersistent: true };
}

/** Reads the rest of a create request. */
function readCreateMode(opcode: number, reader: JuteReader): number {
  reader.bytes(); // data
  for (let acls = reader.int(); acls > 0; acls -= 1) {
    reader.int();
    reader.bytes();
    reader.bytes();
  }
  const mode = reader.int();
  if (opcode === opcodes.createWithTtl) reader.long();
  return mode;
}

function connectReply(reader: JuteReader): WireReply {
  const timeoutMs = reader.int();
  if (timeoutMs <= 0) return { text: 'session expired', status: 'rejected' };
  const id = BigInt.asUintN(64, reader.long());
  return { text: 'ok', status: 'accepted', session: { id, timeoutMs, password: reader.bytes() } };
}

function decodeReply(reader: JuteReader, { text, records = [] }: WireRequest): WireReply {
  reader.long(); // zxid
  const error = reader.int();
  if (error !== 0) return { text: `error ${errorNames.get(error) ?? error}`, status: 'rejected' };
  if (text.startsWith('create ') && records[0]?.endsWith('/') === true)
    return { text: 'ok', status: 'accepted', createdKey: reader.string() };
  const aborted = text.startsWith('multi') && records.length > 0 && reader.int() === -1;
  return aborted ? { text: 'aborted', status: 'rejected' } : { text: 'ok', status: 'accepted' };
}

export const openProxy = tcpWireProxy((routes) => new ZooKeeperCodec(routes));
