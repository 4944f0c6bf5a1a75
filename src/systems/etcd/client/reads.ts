/**
 * The three calls that a listing is made of, without etcd3: that takes longer to load than most
 * listings take, and makes a dozen objects of each key.
 * @see https://github.com/etcd-io/etcd/blob/main/api/etcdserverpb/rpc.proto
 */
import { stringToText, type Text } from '../../../domain/text.ts';
import { writeMessage, type MessageReader } from './protobuf.ts';

/** A call with one request and one reply. */
export interface UnaryCall<Request, Reply> {
  /** `/package.Service/Method` */
  readonly path: string;
  write(request: Request): Buffer;
  read(reply: MessageReader): Reply;
}

/** Which cluster answered, and at which point of its history. */
export interface Answer {
  /** Hex, as etcdctl prints it. */
  readonly clusterId: string;
  readonly memberId: string;
  readonly revision: bigint;
  readonly raftTerm: bigint;
}

const noText = stringToText('');
const noAnswer: Answer = { clusterId: '0', memberId: '0', revision: 0n, raftTerm: 0n };

function readHeader(message: MessageReader): Answer {
  let { clusterId, memberId, revision, raftTerm } = noAnswer;
  for (let field = message.next(); field > 0; field = message.next()) {
    if (field === 1) clusterId = message.uint64().toString(16);
    else if (field === 2) memberId = message.uint64().toString(16);
    else if (field === 3) revision = message.int64();
    else if (field === 4) raftTerm = message.uint64();
    else message.skip();
  }
  return { clusterId, memberId, revision, raftTerm };
}

/** What a member says of itself. */
export interface MemberStatus {
  readonly answer: Answer;
  readonly version: Text;
  /** Hex; undefined: it sees none. */
  readonly leader: string | undefined;
  readonly dbSizeBytes: number;
  readonly raftIndex: bigint;
  readonly raftAppliedIndex: bigint;
}

export const statusCall: UnaryCall<undefined, MemberStatus> = {
  path: '/etcdserverpb.Maintenance/Status',
  write: () => writeMessage({}),
  read(message) {
    let [answer, version, leader, dbSizeBytes] = [noAnswer, noText, 0n, 0];
    let [raftIndex, raftAppliedIndex] = [0n, 0n];
    for (let field = message.next(); field > 0; field = message.next()) {
      if (field === 1) answer = message.message(readHeader);
      else if (field === 2) version = message.text();
      else if (field === 3) dbSizeBytes = message.number();
      else if (field === 4) leader = message.uint64();
      else if (field === 5) raftIndex = message.uint64();
      else if (field === 7) raftAppliedIndex = message.uint64();
      else message.skip();
    }
    return {
      ...{ answer, version, dbSizeBytes, raftIndex, raftAppliedIndex },
      leader: leader === 0n ? undefined : leader.toString(16),
    };
  },
};

export interface RangeRequest {
  readonly from: Uint8Array;
  /** Undefined: one key. */
  readonly end: Uint8Array | undefined;
  readonly limit: number;
  /** Undefined: the present. */
  readonly revision: bigint | undefined;
}

export interface StoredKey {
  readonly key: Text;
  /** Its first `longestValue` bytes. */
  readonly value: Text;
  readonly createRevision: bigint;
  readonly modRevision: bigint;
  readonly version: bigint;
  /** 0 when the key hangs on no lease. */
  readonly lease: bigint;
}

export interface RangeReply {
  readonly answer: Answer;
  readonly keys: readonly StoredKey[];
  /** Whether the range has more keys than `limit`. */
  readonly more: boolean;
  /** Keys in the whole range. */
  readonly count: number;
  /** Of the whole reply, with what of long values is not kept. */
  readonly sizeBytes: number;
}

/** No lock writes more; of a longer value only the beginning is kept. */
export const longestValue = 1024;

export const rangeCall: UnaryCall<RangeRequest, RangeReply> = {
  path: '/etcdserverpb.KV/Range',
  write: ({ from, end, limit, revision }) =>
    writeMessage({ 1: from, 2: end, 3: limit, 4: revision }),
  read(message) {
    let [answer, more, count] = [noAnswer, false, 0];
    const keys: StoredKey[] = [];
    for (let field = message.next(); field > 0; field = message.next()) {
      if (field === 1) answer = message.message(readHeader);
      else if (field === 2) keys.push(message.message(readKey));
      else if (field === 3) more = message.number() === 1;
      else if (field === 4) count = message.number();
      else message.skip();
    }
    return { answer, keys, more, count, sizeBytes: message.sizeBytes };
  },
};

function readKey(message: MessageReader): StoredKey {
  let key = noText;
  let value = noText;
  let createRevision = 0n;
  let modRevision = 0n;
  let version = 0n;
  let lease = 0n;
  for (let field = message.next(); field > 0; field = message.next()) {
    if (field === 1) key = message.text();
    else if (field === 2) createRevision = message.int64();
    else if (field === 3) modRevision = message.int64();
    else if (field === 4) version = message.int64();
    else if (field === 5) value = message.text(longestValue);
    else if (field === 6) lease = message.int64();
    else message.skip();
  }
  return { key, value, createRevision, modRevision, version, lease };
}

export interface LeaseReply {
  readonly answer: Answer;
  /** Seconds, rounded down; below 0: there is no such lease. */
  readonly ttlS: number;
  readonly grantedTtlS: number;
  /** Keys that end with it, where they were asked for. */
  readonly keys: readonly Text[];
}

export const leaseCall: UnaryCall<{ readonly id: bigint; readonly keys: boolean }, LeaseReply> = {
  path: '/etcdserverpb.Lease/LeaseTimeToLive',
  write: ({ id, keys }) => writeMessage({ 1: id, 2: keys }),
  read(message) {
    let [answer, ttlS, grantedTtlS] = [noAnswer, 0, 0];
    const keys: Text[] = [];
    for (let field = message.next(); field > 0; field = message.next()) {
      if (field === 1) answer = message.message(readHeader);
      else if (field === 3) ttlS = Number(message.int64());
      else if (field === 4) grantedTtlS = Number(message.int64());
      else if (field === 5) keys.push(message.text());
      else message.skip();
    }
    return { answer, ttlS, grantedTtlS, keys };
  },
};
