/**
 * Groups a sorted stream of keys into records: one per queue, and one per other key. A queue is
 * complete at the first key outside its prefix, so only prefixes that enclose the current key are
 * open.
 */
import type { Text } from '../../../base/domain/text.ts';
import { firstInQueue, olderKey, queueOf } from '../conventions/queue.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';

/** A prefix that ends with a slash. Other keys can sort before the first contender of its queue. */
interface OpenPrefix {
  readonly prefix: string;
  queue: { readonly name: Text; readonly keys: EtcdKey[] } | undefined;
  otherKey: EtcdKey | undefined;
}

export class Grouper {
  /** Outermost first. */
  readonly #open: OpenPrefix[] = [];

  /** Takes the next key; returns the records that are complete. */
  add(key: EtcdKey): readonly EtcdRecord[] {
    const done = this.#closeOutside(key.key);
    const parent = this.#openPrefixes(key.key);
    const name = queueOf(key);
    if (parent !== undefined && name !== undefined) {
      parent.queue ??= { name, keys: [] };
      parent.queue.keys.push(key);
      return done;
    }
    if (parent !== undefined) parent.otherKey = olderKey(parent.otherKey, key);
    done.push({ system: 'etcd', name: key.key, keys: [key] });
    return done;
  }

  /** The records that the end of the stream completes. */
  end(): readonly EtcdRecord[] {
    return this.#closeOutside('');
  }

  /** @returns the innermost prefix of the key */
  #openPrefixes(key: string): OpenPrefix | undefined {
    let slash = key.indexOf('/', this.#open.at(-1)?.prefix.length ?? 0);
    while (slash !== -1) {
      this.#open.push({ prefix: key.slice(0, slash + 1), queue: undefined, otherKey: undefined });
      slash = key.indexOf('/', slash + 1);
    }
    return this.#open.at(-1);
  }

  #closeOutside(key: string): EtcdRecord[] {
    const done: EtcdRecord[] = [];
    let innermost = this.#open.at(-1);
    while (innermost !== undefined && !key.startsWith(innermost.prefix)) {
      const { queue, otherKey } = innermost;
      if (queue !== undefined)
        done.unshift({ system: 'etcd', name: queue.name, keys: queue.keys, otherKey });
      this.#open.pop();
      innermost = this.#open.at(-1);
      const oldest = olderKey(otherKey, queue && firstInQueue(queue.keys));
      if (innermost !== undefined) innermost.otherKey = olderKey(innermost.otherKey, oldest);
    }
    return done;
  }
}
