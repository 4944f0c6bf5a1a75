/** An invariant as a scenario, an application file or a history declares it. */
import type { Span } from '../../base/domain/span.ts';

/** `before`: a precondition of the run; `during`: after each step; `after`: at the end. */
export type CustomCheckTime = 'before' | 'during' | 'after';

/** A custom invariant, checked independently of the history. */
export type CustomCheck = { readonly when: readonly CustomCheckTime[] } & (
  | {
      readonly kind: 'sql';
      readonly query: string;
      /** The file does not say when to check it. */
      readonly hasDefaultWhen?: boolean;
      /** The expected row count, or the expected first value of the first row. */
      readonly rows?: number;
      readonly value?: string | null;
    }
  | {
      readonly kind: 'command';
      readonly run: readonly [string, ...string[]];
      readonly exit: number;
      /** The working directory: the folder of the scenario file. */
      readonly folder: string;
    }
  | { readonly kind: 'http'; readonly url: string; readonly status: number }
);

export interface InvariantSpec {
  readonly name: string;
  /** `service`, `effect`, `belief` for mutual exclusion; undefined otherwise. */
  readonly level?: string;
  readonly within?: Span;
  readonly options: Readonly<Record<string, string | number | boolean>>;
  /** The check of a custom invariant. */
  readonly probe?: CustomCheck;
  /** `core` added it to those of the file. */
  readonly isAdded?: true;
}
