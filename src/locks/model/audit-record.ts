/** One release in the release log. */
import type { Text } from '../../base/domain/text.ts';
import type { Fence } from './fence.ts';

export interface AuditRecord {
  /** The log position of the outcome, or else of the intent, such as `2026-12-02#4`. */
  readonly place: string;
  /** When the intent was written: RFC 3339, by the clock of the machine that released. */
  readonly at: Text;
  readonly lock: Text;
  /** Undefined if the process ended before recording it. The outcome is then unknown. */
  readonly outcome: Text | undefined;
  /** The known owners of the grant. */
  readonly owners: readonly Text[];
  /** The token of the grant. Older logs lack it. */
  readonly fence?: Fence | undefined;
  readonly user: Text | undefined;
  readonly host: Text | undefined;
  readonly target: Text | undefined;
  readonly expect: Text | undefined;
  readonly reason: Text | undefined;
  /** The operator's statement that the holder had stopped. */
  readonly holderStopped?: Text | undefined;
  readonly overrides: Readonly<Record<string, Text>>;
}
