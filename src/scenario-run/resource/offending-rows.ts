/** Chooses the rows to show for an `sql` invariant that is violated. */
import { FencepostError } from '../../base/domain/errors.ts';
import { maxShownRows, type Rows } from '../../chaos/custom-checks.ts';

const constantSelect = /^\s*select\s+(?:1\s+)?from\b/i;

/** `SELECT 1 FROM …` returns nothing to show, so this reads the columns that such a query names. */
export async function offendingRows(
  sql: string,
  found: Rows,
  query: (sql: string) => Promise<Rows>,
): Promise<Rows> {
  if (!constantSelect.test(sql)) return found.slice(0, maxShownRows);
  const words = new Set(sql.toLowerCase().match(/\w+/g));
  const rows = await query(sql.replace(constantSelect, 'SELECT * FROM')).catch((error: unknown) => {
    // With GROUP BY, for example, the query has no such rows.
    if (error instanceof FencepostError) return [];
    throw error;
  });
  return rows
    .slice(0, maxShownRows)
    .map((row) => Object.entries(row).filter(([name]) => words.has(name.toLowerCase())))
    .filter((columns) => columns.length > 0)
    .map((columns) => Object.fromEntries(columns));
}
