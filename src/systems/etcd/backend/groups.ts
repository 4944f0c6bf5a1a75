/**
 * Groups a sorted stream of keys into records: one per queue, and one per other key. A queue is
 * complete at the first key outside its prefix, so only queues that enclose the current key are
 * open.
 */
import type { Text } from '../../../domain/text.ts';
import { queueOf } from '../conventions/queue.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';

interface OpenQueue {
  readonly name: Text;
  readonly keys: EtcdKey[];
}

export class Grouper {
  /** Outermost first. */
  #open: OpenQueue[] = [];

  /** Takes the next key; returns the records that are complete. */
  add(key: EtcdKey): readonly EtcdRecord[] {
    const name = queueOf(key);
    const innermost = this.#open.at(-1);
    if (innermost !== undefined && innermost.name === name) {
      innermost.keys.push(key);
      return noRecords;
    }
    const done = this.#closeAllBut((queue) => key.key.startsWith(`${queue.name}/`));
    if (name === undefined) {
      const single = record(key.key, [key]);
      return done.length === 0 ? [single] : [...done, single];
    }
    const queue = this.#open.find((one) => one.name === name);
    if (queue === undefined) this.#open.push({ name, keys: [key] });
    else queue.keys.push(key);
    return done;
  }

  /** The records that the end of the stream completes. */
  end(): readonly EtcdRecord[] {
    return this.#closeAllBut(() => false);
  }

  #closeAllBut(stays: (queue: OpenQueue) => boolean): readonly EtcdRecord[] {
    if (this.#open.every(stays)) return noRecords;
    const done = this.#open.filter((queue) => !stays(queue));
    this.#open = this.#open.filter(stays);
    return done.map(({ name, keys }) => record(name, keys));
  }
}

const noRecords: readonly EtcdRecord[] = [];

function record(name: Text, keys: readonly EtcdKey[]): EtcdRecord {
  return { system: 'etcd', name, keys };
}
