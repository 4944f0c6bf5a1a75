/** Diagram coordinates: times, and lanes numbered in order of appearance. */
import type { PictureLane } from '../../base/domain/run-picture.ts';
import type { HistoryIndex, Operation } from '../../locks/history/model/history.ts';

export function toMs(ns: number): number {
  return ns / 1e6;
}

/** Formats a diagram time: `2.08 s`. */
export function atText(ms: number): string {
  return `${(ms / 1000).toFixed(2)} s`;
}

const unnamedResource = 'resource';

/** Returns the operations of all locks in invocation order. */
export function operationsOf({ locks }: HistoryIndex): readonly Operation[] {
  return [...locks.values()]
    .flatMap(({ operations }) => operations)
    .sort((a, b) => a.invoke.seq - b.invoke.seq);
}

export class Lanes {
  readonly #lanes: PictureLane[] = [];
  readonly #numbers = new Map<string, number>();

  constructor(index: HistoryIndex) {
    for (const { invoke } of operationsOf(index)) this.#add('worker', invoke.worker);
    for (const name of index.locks.keys()) this.#add('service', name);
    for (const lock of index.locks.values()) {
      for (const { operation } of lock.attempts) {
        this.#add('resource', operation.invoke.resource ?? unnamedResource);
      }
      for (const { fact, resource } of lock.observations) {
        if (fact === 'effect-row') this.#add('resource', resource ?? unnamedResource);
      }
    }
    // Notices may name workers that never requested anything.
    for (const lock of index.locks.values()) {
      for (const { worker } of lock.notices) this.#add('worker', worker);
    }
  }

  all(): readonly PictureLane[] {
    return this.#lanes;
  }

  worker(name: string): number {
    return this.#add('worker', name);
  }

  service(lock: string): number {
    return this.#add('service', lock);
  }

  resource(name: string | undefined): number {
    return this.#add('resource', name ?? unnamedResource);
  }

  /** Returns undefined for a fault target that is not a worker and has no lane. */
  knownWorker(name: string): number | undefined {
    return this.#numbers.get(`worker ${name}`);
  }

  #add(kind: PictureLane['kind'], title: string): number {
    const key = `${kind} ${title}`;
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.#lanes.length;
    this.#lanes.push({ kind, title });
    this.#numbers.set(key, number);
    return number;
  }
}
