/** The wire decoders on split and damaged input. */
import fc from 'fast-check';
import { serialize } from 'pg-protocol';
import { describe, expect, test } from 'vitest';
import {
  grpcSplitter,
  linesFraming,
  type FrameSplitter,
} from '../../../src/chaos/proxy/framing.ts';
import type { WireCodec } from '../../../src/chaos/proxy/wire.ts';
import { EtcdCodec } from '../../../src/systems/etcd/app/wire.ts';
import { respFraming } from '../../../src/systems/redis/framing.ts';
import { RedisCodec } from '../../../src/systems/redis/app/wire.ts';
import { MysqlCodec } from '../../../src/systems/sql/mysql/app/wire.ts';
import { PostgresCodec } from '../../../src/systems/sql/postgres/app/wire.ts';
import { zooKeeperFraming } from '../../../src/systems/zookeeper/framing.ts';
import { ZooKeeperCodec } from '../../../src/systems/zookeeper/app/wire.ts';

const password = 's3cretpw';
const runs = { seed: 1, numRuns: 300 };

type Part = string | number | Buffer;

/** Numbers become 32-bit big-endian integers. */
function bytes(...parts: readonly Part[]): Buffer {
  return Buffer.concat(
    parts.map((part) => {
      if (typeof part === 'number') return Buffer.from(Int32Array.of(part).buffer).swap32();
      return typeof part === 'string' ? Buffer.from(part, 'latin1') : part;
    }),
  );
}

const sized = (...parts: readonly Part[]): Buffer => bytes(bytes(...parts).length, ...parts);
const command = (...words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

const packets = (sequence: number, ...payloads: readonly string[]): Buffer =>
  bytes(
    ...payloads.flatMap((payload, index) => [
      Buffer.of(payload.length, 0, 0, sequence + index),
      payload,
    ]),
  );
const [ok, eof] = ['\0\x01\0\x02\0\0\0', '\xfe\0\0\x02\0'];

interface Conversation {
  readonly open: () => WireCodec;
  /** For a codec that takes whole messages. */
  readonly splitter?: () => FrameSplitter;
  readonly client: Buffer;
  readonly server: Buffer;
  readonly requests: number;
}

const conversations = {
  redis: {
    open: () => new RedisCodec(),
    client: bytes(
      command('AUTH', password),
      command('HELLO', '3', 'AUTH', 'me', password),
      command('SET', 'k', 'v', 'NX'),
      command('EVAL', 'return 1', '1', 'k'),
    ),
    server: bytes('+OK\r\n%1\r\n$1\r\na\r\n*1\r\n:1\r\n$-1\r\n:1\r\n'),
    requests: 4,
  },
  zookeeper: {
    open: () => new ZooKeeperCodec(undefined),
    client: bytes(
      sized(0, 0, 0, 4000, 0, 0, sized('')),
      sized(-4, 100, 0, sized('digest'), sized(`me:${password}`)),
      sized(1, 1, sized('/l/a'), sized(''), 1, 31, sized('world'), sized('anyone'), 3),
    ),
    server: bytes(sized(0, 4000, 0, 1, sized(password)), sized(-4, 0, 0, 0), sized(1, 0, 1, -110)),
    requests: 3,
  },
  postgres: {
    open: () => new PostgresCodec(),
    client: bytes(
      serialize.startup({ user: 'me' }),
      serialize.password(password),
      serialize.query(`ALTER ROLE me PASSWORD '${password}'`),
    ),
    server: bytes('R', 8, 0, 'Z', 5, 'I', 'C', 15, 'ALTER ROLE\0', 'Z', 5, 'I'),
    requests: 2,
  },
  mysql: {
    open: () => new MysqlCodec(),
    client: bytes(
      packets(1, `\0\x02\0\0me\0${password}`),
      packets(0, `\x03SELECT "${password}"`),
      packets(0, '\x16DELETE FROM t WHERE a = ?'),
      packets(0, `\x17\xff\xff\xff\xff${password}`),
      packets(0, `\x03SET PASSWORD = '\\'${password}'`),
    ),
    server: bytes(
      packets(0, `\x0a8.0${'\0'.repeat(32)}`),
      packets(2, ok),
      packets(1, '\x01', '\x03def', eof, `\x08${password}`, eof),
      packets(1, '\0\x01\0\0\0\0\0\x01\0\0\0\0', '\x03def', eof),
      packets(1, ok),
      packets(1, `\xff\x28\x04#42000${password}`),
    ),
    requests: 5,
  },
  etcdLogin: {
    open: () => new EtcdCodec('/etcdserverpb.Auth/Authenticate'),
    splitter: grpcSplitter,
    client: bytes('\0', sized(`\x0a\x02me\x12\x08${password}`)),
    server: bytes('\0', sized(`\x12\x08${password}`)),
    requests: 1,
  },
  etcdTransaction: {
    open: () => new EtcdCodec('/etcdserverpb.KV/Txn'),
    splitter: grpcSplitter,
    client: bytes('\0', sized(`\x12\x0f\x12\x0d\x0a\x01k\x12\x08${password}`)),
    server: bytes('\0', sized('\x10\x01')),
    requests: 1,
  },
} satisfies Record<string, Conversation>;

function chunks(stream: Buffer, size: number): Buffer[] {
  return Array.from({ length: Math.ceil(stream.length / size) }, (_, index) =>
    stream.subarray(index * size, (index + 1) * size),
  );
}

function decode({ open, splitter, client, server }: Conversation, size: number) {
  const codec = open();
  const input = (stream: Buffer): Buffer[] => {
    const frames = splitter?.();
    return chunks(stream, size).flatMap((chunk) => frames?.push(chunk) ?? [chunk]);
  };
  const sent = input(client).flatMap((chunk) => [...codec.fromClient(chunk)]);
  const received = input(server).flatMap((chunk) => codec.fromServer(chunk));
  return {
    client: Buffer.concat(sent.map((frame) => frame.bytes)),
    server: Buffer.concat(received.map((frame) => frame.bytes)),
    texts: received.flatMap(({ completed }) =>
      completed.map(([request, reply]) => `${request.text}: ${reply.text}`),
    ),
  };
}

const chunkSize = fc.integer({ min: 1, max: 60 });
const noise = fc.constantFrom<Part>(
  -1,
  0,
  2 ** 31 - 1,
  -(2 ** 31),
  '\0',
  '\xff',
  '\r\n',
  '-',
  '.5',
  '999999999',
  '*',
  '$',
);

function damaged(stream: Buffer): fc.Arbitrary<Buffer> {
  return fc
    .array(fc.tuple(fc.nat(stream.length), fc.constantFrom(0, 1, 4), noise), { maxLength: 2 })
    .map((edits) =>
      edits.reduce(
        (all, [at, removed, added]) =>
          bytes(all.subarray(0, at), added, all.subarray(at + removed)),
        stream,
      ),
    );
}

function expectPrefix(prefix: Buffer, whole: Buffer): void {
  expect(prefix.toString('hex')).toBe(whole.toString('hex', 0, prefix.length));
}

describe.each(Object.entries<Conversation>(conversations))('%s', (_, conversation) => {
  const { client, server, requests } = conversation;

  test('is decoded the same in chunks of any size, without the password', () => {
    const { texts } = decode(conversation, 1000);
    expect(texts).toHaveLength(requests);
    expect(texts.join()).not.toContain(password);
    for (let size = 1; size < 30; size += 1)
      expect(decode(conversation, size)).toEqual({ client, server, texts });
  });

  test('damaged input is forwarded unchanged, or rejected without the password', () => {
    fc.assert(
      fc.property(
        fc.record({ client: damaged(client), server: damaged(server) }),
        chunkSize,
        (streams, size) => {
          let decoded;
          try {
            decoded = decode({ ...conversation, ...streams }, size);
          } catch (error) {
            // The proxy reports this message as the reason why it cannot decode the connection.
            expect(error).not.toBeInstanceOf(TypeError);
            expect(String(error)).not.toContain(password);
            return;
          }
          expectPrefix(decoded.client, streams.client);
          expectPrefix(decoded.server, streams.server);
        },
      ),
      runs,
    );
  });
});

/** A connection that begins with text has no frames. */
function zooKeeperSession() {
  const splitter = zooKeeperFraming.splitter();
  splitter.push(conversations.zookeeper.client);
  return splitter;
}

test.each([
  ['RESP', () => respFraming.splitter(), conversations.redis.client],
  ['lines', () => linesFraming.splitter(), conversations.redis.server],
  ['ZooKeeper', zooKeeperSession, conversations.zookeeper.client],
  ['gRPC', grpcSplitter, conversations.etcdLogin.client],
])('%s framing never throws, and does not depend on chunk boundaries', (_, open, sample) => {
  fc.assert(
    fc.property(damaged(sample), chunkSize, (stream, size) => {
      const splitter = open();
      const frames = chunks(stream, size).flatMap((chunk) => splitter.push(chunk));
      expect(frames.map(String)).toEqual(open().push(stream).map(String));
      expectPrefix(Buffer.concat(frames), stream);
    }),
    runs,
  );
});

test('a script call with a huge key count is decoded from the keys that it has', () => {
  const [frame] = new RedisCodec().fromClient(
    bytes(command('EVAL', 'return 1', '9999999999', 'k')),
  );
  expect(frame?.request?.records).toEqual(['0:k']);
});
