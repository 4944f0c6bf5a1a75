/**
 * Chooses the key prefixes to track. None is empty, because that would track the whole keyspace.
 * Redis compares bytes, so strings here have one character per byte.
 */
import { globMatcher } from '../../../../base/domain/glob.ts';
import { bytesToText, stringToText, type Text } from '../../../../base/domain/text.ts';
import type { LockQuery, TrackingStatus } from '../../../../locks/backend.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import { keysFor } from '../list.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';

/** The server compares every written key with every prefix. */
const maxPrefixes = 16;

export class TrackedPrefixes {
  /** Increases with each added prefix. */
  version = 0;
  readonly #isComplete: boolean;
  readonly #matches: (key: string) => boolean;
  readonly #ofNames = new Set<string>();
  #ofKeys: readonly string[] = [];

  constructor({ pattern, lockPatterns }: LockQuery, conventions: RedisConventions) {
    const glob = pattern ?? stringToText('*');
    const prefix = literalPrefix(toBytes(glob));
    this.#matches = globMatcher(keysFor(glob, conventions).map(toBytes), 'exact');
    // A lock that is a field shares its key with data, so it is polled.
    const hasFields = conventions.all.some(
      (one) => one.fieldLocks !== undefined && (one.keysMatching?.(glob) ?? []).length > 0,
    );
    this.#isComplete = prefix !== '' && !hasFields;
    const derived = conventions.all.flatMap((one) =>
      one.keyOf === undefined ? [] : (one.keysMatching?.(glob) ?? []),
    );
    if (prefix !== '') {
      for (const key of [glob, ...derived]) this.#add(literalPrefix(toBytes(key)), prefix);
      return;
    }
    // Some conventions have a namespace of their own.
    this.#ofKeys = derived
      .map((key) => literalPrefix(toBytes(key)))
      .filter((one) => /^\w+:/.test(one));
    // Many of the names that match `*lock*` begin with "lock".
    const globs =
      glob === '*' ? (lockPatterns ?? conventions.lockPatterns).map(stringToText) : [glob];
    for (const one of globs) {
      const start = literalPrefix(toBytes(one).replace(/^\*+/, ''));
      this.#add(start, start);
    }
  }

  get keys(): readonly Buffer[] {
    return this.#ofKeys.map((prefix) => Buffer.from(prefix, 'latin1'));
  }

  get status(): TrackingStatus {
    const prefixes = [...this.#ofNames].map((one) => bytesToText(Buffer.from(one, 'latin1')));
    return { prefixes, complete: this.#isComplete };
  }

  /** Whether a listing with the same query would read this key. */
  matches(key: Buffer): boolean {
    return this.#matches(key.toString('latin1'));
  }

  /** Also tracks this lock, and those that are named like it. */
  include(lockKey: Text, lockName: Text): void {
    if (this.#isComplete) return;
    const [key, name] = [toBytes(lockKey), toBytes(lockName)];
    const offset = key.lastIndexOf(name);
    if (offset < 0 || (offset === 0 && this.#covers(key))) return;
    const prefix = familyPrefix(name);
    this.#add(key.slice(0, offset) + prefix, prefix);
  }

  #covers(key: string): boolean {
    return this.#ofKeys.some((prefix) => key.startsWith(prefix));
  }

  #add(ofKey: string, ofName: string): void {
    if (ofKey === '' || ofName === '') return;
    if (!this.#covers(ofKey)) {
      // Redis rejects overlapping prefixes.
      const others = this.#ofKeys.filter((prefix) => !prefix.startsWith(ofKey));
      if (others.length >= maxPrefixes) return;
      this.#ofKeys = [...others, ofKey];
    } else if (this.#ofNames.has(ofName) || this.#ofNames.size >= maxPrefixes) return;
    this.#ofNames.add(ofName);
    this.version += 1;
  }
}

function toBytes(text: Text): string {
  return textToBuffer(text).toString('latin1');
}

function literalPrefix(glob: string): string {
  return (/^(?:\\.|[^*?[\\])*/s.exec(glob)?.[0] ?? '').replace(/\\(.)/gs, '$1');
}

/** Ends after the word "lock", before the first part with a digit, or before the last part. */
function familyPrefix(name: string): string {
  const [first = '', ...rest] = name.split(/(?<=[a-z\d}][:/._-])/i);
  let prefix = first;
  for (const part of rest.slice(0, -1)) {
    if (/(?:lock|mutex|lease)s?.$/i.test(prefix) || /\d/.test(part)) break;
    prefix += part;
  }
  return prefix;
}
