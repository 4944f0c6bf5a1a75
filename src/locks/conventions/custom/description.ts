/** What a team says of its own locks; the functions beside this file make conventions of it. */
import type { Confidence, ConventionId } from '../../../domain/lock/lock.ts';
import type { Text } from '../../../domain/text.ts';
import type { Template } from './template.ts';

/** Capture that stands for the whole key, in templates of its helpers and messages. */
export const wholeKey = 'key';

export interface CustomDescription {
  readonly id: ConventionId;
  readonly title: string;
  /** Keys (etcd names, ZooKeeper paths) in this layout. */
  readonly key: Template;
  readonly owner: OwnerSource;
  readonly confidence: Confidence;
  /** Why it must never be force-released; undefined: it may. */
  readonly neverRelease: string | undefined;
  /** What a plan of a forced release says. */
  readonly warnings: readonly string[];
}

/** Where the owner stands in the record, and how it reads. */
export interface OwnerSource {
  /** A field of the hash; undefined: the value (data). */
  readonly field: Text | undefined;
  /** Way to a string or number in a JSON document; undefined: all of it. */
  readonly json: readonly string[] | undefined;
  /** Captures `owner`, `host`, `pid` and `thread`; undefined: all of it is the owner. */
  readonly pattern: Template | undefined;
}
