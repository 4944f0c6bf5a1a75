/** Thousands of orders repeat a few statements with a few results, so each distinct report is kept once. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { StatementReport } from '../../chaos/model/sql-work.ts';

export class SharedReports {
  /** By the text, which is long, and then by all other fields. */
  readonly #byText = new Map<string, Map<string, StatementReport>>();

  /** @returns the first report that was equal to this one */
  share(report: StatementReport): StatementReport {
    const { text, ...rest } = report;
    const reports = getOrInsert(this.#byText, text, () => new Map<string, StatementReport>());
    return getOrInsert(reports, JSON.stringify(rest), () => report);
  }
}
