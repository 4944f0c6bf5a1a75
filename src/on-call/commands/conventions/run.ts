/** Implements `conventions`: lists the built-in and custom conventions. */
import { allConventions } from '../../../cli/config/catalogue.ts';
import { loadConventions } from '../../../cli/config/conventions-file.ts';
import { conventionColumns, type ListedConvention } from '../../reports/conventions-list.ts';
import type { Io } from '../../../cli/io.ts';
import { writeFoldedRows } from '../common/fitted-output.ts';

export interface ConventionsOptions {
  readonly conventions?: string;
  readonly system?: string;
  readonly headers: boolean;
  readonly output: string;
}

/**
 * @throws {UsageError} if the conventions file is unreadable
 * @throws {InputFileError} if it is invalid
 */
export async function listConventions(options: ConventionsOptions, io: Io): Promise<void> {
  const custom = await loadConventions(options.conventions, io.env);
  const listed = (await allConventions(custom))
    .filter(({ system }) => options.system === undefined || system === options.system)
    .map((one): ListedConvention => ({
      convention: one.id,
      system: one.system,
      title: one.title,
      own: custom.includes(one),
      recognises: one.recognises,
      ...(one.wakes === undefined ? {} : { wakes: one.wakes }),
      ...(one.forbidden === undefined ? {} : { neverRelease: one.forbidden }),
    }));
  await writeFoldedRows(
    {
      rows: listed,
      columns: conventionColumns,
      json: (one) => one,
      name: ({ convention }) => convention,
      key: 'conventions',
    },
    options,
    io,
  );
}
