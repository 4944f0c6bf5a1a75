/**
 * Remembers where the work of a service ends. Only a long silence shows that, so each path needs one
 * full wait. A path is the answers, requests and replies of a process, in any order.
 */
import { createHash } from 'node:crypto';
import type { WireReply } from '../../chaos/proxy/wire.ts';

interface PathStep {
  readonly signature: string;
  readonly arrivedMs: number;
  readonly reply?: WireReply | undefined;
}

export interface AnsweredWork {
  readonly steps: readonly PathStep[];
  readonly answers: readonly { readonly text: string; readonly atMs: number }[];
}

/** A query with more results than this returns generated values, which would make every path new. */
const maxResults = 4;

export class KnownEnds {
  readonly #ends = new Map<bigint, boolean>();
  /** The digests of the first distinct results, by signature. */
  readonly #results = new Map<string, Set<string>>();

  /** Call it after a full wait. @returns whether the work went on after its answers in a new way */
  add(work: AnsweredWork): boolean {
    const [end = 0n, ...earlier] = this.#pathsOf(work);
    const isNew = earlier.some((path) => this.#ends.get(path) !== false);
    for (const path of earlier) this.#ends.set(path, false);
    if (!this.#ends.has(end)) this.#ends.set(end, true);
    return isNew;
  }

  /** @returns false if any work has gone on from here, and undefined for a new path */
  endsAfter(work: AnsweredWork): boolean | undefined {
    return this.#ends.get(this.#pathsOf(work)[0] ?? 0n);
  }

  /** The whole path, and then the path before each request that followed the answers. */
  #pathsOf({ steps, answers }: AnsweredWork): readonly bigint[] {
    const counts = new Map<string, number>();
    const earlier: bigint[] = [];
    let path = answers.reduce((sum, { text }) => sum + hashOf(text), 0n);
    for (const step of steps) {
      const text = this.#textOf(step);
      const count = counts.get(text) ?? 0;
      // A third equal request is a poll, unless it has changed data.
      if (count >= 2 && step.reply?.effect !== 'wrote') continue;
      counts.set(text, count + 1);
      if (followsAnswers(step, answers)) earlier.push(path);
      path += hashOf(text);
    }
    return [path, ...earlier];
  }

  #textOf({ signature, reply }: PathStep): string {
    const digest = reply?.content?.digest ?? '';
    const results = this.#results.get(signature) ?? new Set();
    if (results.size < maxResults) this.#results.set(signature, results.add(digest));
    return `${signature} ${reply?.text ?? ''} ${results.has(digest) ? digest : ''}`;
  }
}

export function followsAnswers({ arrivedMs }: PathStep, answers: AnsweredWork['answers']): boolean {
  return answers.length > 0 && answers.every(({ atMs }) => atMs < arrivedMs);
}

function hashOf(text: string): bigint {
  return createHash('sha256').update(text).digest().readBigUInt64BE();
}
