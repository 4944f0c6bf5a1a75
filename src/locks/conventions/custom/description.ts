/** The user's description of a custom convention. */
import type { Confidence, ConventionId } from '../../model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Template } from './template.ts';

/** The placeholder for the whole key, in templates for auxiliary keys and messages. */
export const wholeKey = 'key';

export interface CustomDescription {
  readonly id: ConventionId;
  readonly title: string;
  /** Matches this convention's keys (etcd names, ZooKeeper paths). */
  readonly key: Template;
  readonly owner: OwnerSource;
  readonly confidence: Confidence;
  /** If set, the reason why these locks must never be force-released. */
  readonly neverRelease: string | undefined;
  /** Shown in the release plan. */
  readonly warnings: readonly string[];
}

/** The location and format of the owner in a record. */
export interface OwnerSource {
  /** A hash field. If undefined, the record's value is used. */
  readonly field: Text | undefined;
  /** The path to a string or number in a JSON document. If undefined, the whole value is used. */
  readonly json: readonly string[] | undefined;
  /** Captures `owner`, `host`, `pid` and `thread`. If undefined, the whole text is the owner. */
  readonly pattern: Template | undefined;
}
