/** The nodes at which a lock can be stored, and the conventions that apply to each. */
import type { Text } from '../../../base/domain/text.ts';
import type { LockRef } from '../../../locks/model/lock.ts';
import { checkedPath } from '../backend/find.ts';
import { recognize, type ZooKeeperConventions } from '../backend/recognize.ts';
import { plainPersistent } from '../conventions/plain-ephemeral.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';
import type { Recognized } from '../backend/snapshot.ts';
import type { LogSurvey } from './survey.ts';

export class LockPaths {
  /** The locks, and the turnstiles of semaphores. */
  readonly all: readonly Text[];
  readonly #name: Text;
  readonly #conventions: ZooKeeperConventions;
  readonly #forced: ZooKeeperConvention | undefined;
  /** Where conventions store the lock, if not at its name. */
  readonly #derived = new Map<Text, ZooKeeperConvention>();

  /** @throws {UsageError} `bad-path`, `unknown-convention` */
  constructor({ name, convention: id }: LockRef, conventions: ZooKeeperConventions) {
    checkedPath(name);
    this.#name = name;
    this.#conventions = conventions;
    this.#forced = id === undefined ? undefined : conventions.byId(id);
    const paths = new Set([name]);
    for (const convention of this.#forced === undefined ? conventions.all : [this.#forced]) {
      const path = convention.pathOf?.(name) ?? name;
      if (path !== name) this.#derived.set(path, convention);
      paths.add(path).add(convention.turnstile?.pathFor(path) ?? path);
    }
    this.all = [...paths];
  }

  isLock(path: Text): boolean {
    return path === this.#name || this.#derived.has(path);
  }

  conventionOf(record: ZooKeeperRecord, survey: LogSurvey): ZooKeeperConvention | undefined {
    const isLeaf = record.children.length === 0;
    // A parent between two holders is no lock itself.
    if (isLeaf && survey.parents.has(record.path)) return undefined;
    if (this.#forced !== undefined) return this.#forced;
    const derived = this.#derived.get(record.path);
    if (derived !== undefined) return derived.matches(record) === undefined ? undefined : derived;
    const found = recognize(record, this.#conventions, undefined);
    const isPersistentLeaf = isLeaf && record.node.ephemeralOwner === 0n;
    return isPersistentLeaf ? persistentLock(found, survey) : found?.convention;
  }
}

/** Unless it is surely a lock, a persistent node that nobody deletes is a setting or an unused folder. */
function persistentLock(
  found: Recognized | undefined,
  { isLockDeleted }: LogSurvey,
): ZooKeeperConvention | undefined {
  if (found !== undefined && found.recognition.confidence !== 'low') return found.convention;
  return isLockDeleted ? plainPersistent : undefined;
}
