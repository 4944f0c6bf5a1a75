/** Status, range and lease requests, with etcd3's replies converted to `Text` and `bigint`. */
import type { IKeyValue, IResponseHeader } from 'etcd3';
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import type { EtcdKey } from '../conventions/types.ts';
import { rangeFields, type KeyRange } from './key-range.ts';
import type { Call } from './member.ts';

/** The cluster and member that replied, and the revision of the reply. */
export interface ReplyHeader {
  /** Hex, as etcdctl prints it. */
  readonly clusterId: string;
  readonly memberId: string;
  readonly revision: bigint;
  readonly raftTerm: bigint;
}

function toHeader(header: IResponseHeader | null): ReplyHeader {
  return {
    clusterId: BigInt(header?.cluster_id ?? 0).toString(16),
    memberId: BigInt(header?.member_id ?? 0).toString(16),
    revision: BigInt(header?.revision ?? 0),
    raftTerm: BigInt(header?.raft_term ?? 0),
  };
}

export interface MemberStatus {
  readonly answer: ReplyHeader;
  readonly version: Text;
  /** Hex. Undefined if the member has no leader. */
  readonly leader: string | undefined;
  readonly dbSizeBytes: number;
  readonly raftIndex: bigint;
  readonly raftAppliedIndex: bigint;
}

export const statusCall: Call<MemberStatus> = async (api, options) => {
  const reply = await api.maintenance.status(options);
  return {
    answer: toHeader(reply.header),
    version: stringToText(reply.version),
    leader: reply.leader === '0' ? undefined : BigInt(reply.leader).toString(16),
    dbSizeBytes: Number(reply.dbSize),
    raftIndex: BigInt(reply.raftIndex),
    raftAppliedIndex: BigInt(reply.raftAppliedIndex),
  };
};

export interface RangeReply {
  readonly answer: ReplyHeader;
  readonly keys: readonly EtcdKey[];
  /** Whether the range has more keys than `limit`. */
  readonly more: boolean;
  /** Number of keys in the whole range. */
  readonly count: number;
  /** Size of the keys and values before truncation. */
  readonly sizeBytes: number;
}

/** Revision 0 is the current revision. */
export function rangeCall(range: KeyRange, limit: number, revision = 0n): Call<RangeReply> {
  return async (api, options) => {
    const request = { ...rangeFields(range), limit, revision: String(revision) };
    const { header, kvs, more, count } = await api.kv.range(request, options);
    const sizeBytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    return {
      answer: toHeader(header),
      keys: kvs.map(toKey),
      more,
      count: Number(count),
      sizeBytes,
    };
  };
}

/** Longer values are truncated. No lock writes more. */
const maxValueBytes = 1024;

export function toKey(kv: IKeyValue): EtcdKey {
  return {
    key: bytesToText(kv.key),
    value: bytesToText(kv.value.subarray(0, maxValueBytes)),
    createRevision: BigInt(kv.create_revision),
    modRevision: BigInt(kv.mod_revision),
    version: BigInt(kv.version),
    lease: BigInt(kv.lease),
  };
}

/** Rounds the duration up to whole seconds. The server may grant more. */
export function grantCall(ttlMs: number): Call<{ readonly lease: bigint; readonly ttlMs: number }> {
  return async (api, options) => {
    const request = { TTL: String(Math.ceil(ttlMs / 1000)), ID: '0' };
    const { ID, TTL } = await api.leaseClient.leaseGrant(request, options);
    return { lease: BigInt(ID), ttlMs: Number(TTL) * 1000 };
  };
}

export interface LeaseReply {
  readonly answer: ReplyHeader;
  /** Rounded down. Negative if the lease does not exist. */
  readonly ttlS: number;
  readonly grantedTtlS: number;
  /** The attached keys, if requested. */
  readonly keys: readonly Text[];
}

export function leaseCall(id: bigint, { keys } = { keys: false }): Call<LeaseReply> {
  return async (api, options) => {
    const reply = await api.leaseClient.leaseTimeToLive({ ID: String(id), keys }, options);
    return {
      answer: toHeader(reply.header),
      ttlS: Number(reply.TTL),
      grantedTtlS: Number(reply.grantedTTL),
      keys: reply.keys.map(bytesToText),
    };
  };
}

/**
 * Fails unless the account may write the range, and changes nothing. etcd checks the permissions
 * of both branches first, and the two conditions exclude each other.
 */
export function writeProbeCall(range: KeyRange): Call<unknown> {
  const fields = rangeFields(range);
  const compare = ['1', '2'].map(
    (revision) =>
      ({ key: fields.key, target: 'Create', result: 'Equal', create_revision: revision }) as const,
  );
  return (api, options) =>
    api.kv.txn({ compare, success: [{ request_delete_range: fields }], failure: [] }, options);
}
