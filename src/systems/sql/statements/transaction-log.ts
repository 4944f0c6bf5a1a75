/** Follows the writes of one connection through its transactions and savepoints. */
import type { WriteEffect } from '../../../chaos/proxy/facts.ts';
import type { WireReply, WireRequest } from '../../../chaos/proxy/wire.ts';
import { effectOf, type StatementFacts } from './statement-facts.ts';

export class TransactionLog {
  /** The requests that may have written since the transaction began, and its savepoints. */
  #open: (WireRequest | string)[] = [];
  #committed: WireRequest[] | undefined;
  readonly #effects = new WeakMap<WireRequest, WriteEffect>();

  /** The server has executed one statement of a request. */
  executed(request: WireRequest, statement: StatementFacts, matchedRows: number): void {
    const { kind, savepoint = '' } = statement;
    const mark = this.#open.lastIndexOf(savepoint);
    if (kind === 'commit') this.commit();
    else if (kind === 'rollback') this.rollBack();
    else if (kind === 'savepoint') this.#open.push(savepoint);
    else if (kind === 'rollback-to' && mark >= 0) this.#open.length = mark + 1;
    else if (kind === 'release' && mark >= 0)
      this.#open = this.#open.filter((one, at) => at < mark || typeof one !== 'string');
    else this.#add(request, effectOf(statement, matchedRows));
  }

  /** A failed statement is undone, but a procedure may have committed before it failed. */
  failed(request: WireRequest, statement: StatementFacts | undefined): void {
    if (statement?.kind !== 'program') return;
    this.#effects.set(request, 'unknown');
    (this.#committed ??= []).push(request);
  }

  commit(): void {
    const writes = this.#open.filter((one) => typeof one !== 'string');
    this.#committed = [...(this.#committed ?? []), ...writes];
    this.#open = [];
  }

  rollBack(): void {
    this.#open = [];
  }

  /** Call it once for each request, when its reply is complete. */
  take(request: WireRequest): Pick<WireReply, 'effect' | 'committed'> {
    const committed = this.#committed;
    this.#committed = undefined;
    return { effect: this.#effects.get(request) ?? 'wrote-nothing', committed };
  }

  #add(request: WireRequest, effect: WriteEffect): void {
    if (effect === 'wrote-nothing') return;
    if (this.#effects.get(request) !== 'wrote') this.#effects.set(request, effect);
    if (this.#open.at(-1) !== request) this.#open.push(request);
  }
}
