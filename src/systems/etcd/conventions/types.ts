/** The records and conventions of etcd. */
import type { Text } from '../../../base/domain/text.ts';
import type { Convention } from '../../../locks/conventions/convention.ts';
import type { Witnessed } from '../../../locks/conventions/witness.ts';
import type { CustomDescription } from '../../../locks/conventions/custom/description.ts';

/** All etcd keys of one candidate lock, by create revision. */
export interface EtcdRecord extends Witnessed {
  readonly system: 'etcd';
  /** The lock's name: the prefix without its last slash, or the single key. */
  readonly name: Text;
  readonly keys: readonly EtcdKey[];
  /** The oldest key under the prefix of a queue that is not one of its contenders. */
  readonly otherKey?: EtcdKey | undefined;
}

export interface EtcdKey {
  readonly key: Text;
  readonly value: Text;
  readonly createRevision: bigint;
  readonly modRevision: bigint;
  readonly version: bigint;
  /** 0 if the key has no lease. */
  readonly lease: bigint;
}

export interface EtcdConvention extends Convention<EtcdRecord> {
  /** `prefix`: contenders under `name/`; `key`: exactly one key. */
  readonly layout: 'prefix' | 'key';
  /** Its clients wait for every older key under the prefix, even for one that is no contender. */
  readonly waitsForPrefix?: true;
  /** Service registrations have the same shape: only the name distinguishes them. */
  readonly resemblesRegistration?: true;
  /** Warnings to include in a release plan. */
  readonly warnings?: readonly string[];
}

/** A convention as a conventions file describes it. */
export interface CustomEtcd extends CustomDescription {
  /** `key`: one key. `queue`: contenders `<name>/<lease id>`. */
  readonly type: 'key' | 'queue';
}
