/** Decodes and encodes proxied gRPC messages with the definitions that etcd3 ships. */
import { createRequire } from 'node:module';
import type { ILeaseGrantResponse, IMemberListResponse, ITxnRequest, ITxnResponse } from 'etcd3';
import protobuf from 'protobufjs';

interface Messages {
  TxnRequest: ITxnRequest;
  TxnResponse: ITxnResponse;
  LeaseGrantResponse: ILeaseGrantResponse;
  MemberListResponse: IMemberListResponse;
  /** Any request whose first field is a key or name. etcd3 does not define Lock and Election. */
  KeyedRequest: { key: Buffer };
}

const definitions = protobuf
  .parse('syntax = "proto3"; package etcdserverpb; message KeyedRequest { bytes key = 1; }')
  .root.loadSync(createRequire(import.meta.url).resolve('etcd3/proto/rpc.proto'), {
    keepCase: true,
  });

const grpcHeaderBytes = 5;

/** Fields that were not sent are absent. @throws {Error} if the message is malformed */
export function decodeFrame<Name extends keyof Messages>(
  name: Name,
  frame: Uint8Array,
): Partial<Messages[Name]> {
  const type = definitions.lookupType(`etcdserverpb.${name}`);
  const message = type.decode(frame.subarray(grpcHeaderBytes));
  return type.toObject(message, { longs: String, enums: String }) as Partial<Messages[Name]>;
}

export function encodeFrame<Name extends keyof Messages>(
  name: Name,
  fields: Partial<Messages[Name]>,
): Buffer {
  const type = definitions.lookupType(`etcdserverpb.${name}`);
  const message = type.encode(type.fromObject(fields)).finish();
  const header = Buffer.alloc(grpcHeaderBytes);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}
