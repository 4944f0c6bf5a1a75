/** Reads the data of one temporary server. */
import type { DataChanges, ServerData } from '../../chaos/services/server-data.ts';
import type { Testbed } from './testbed.ts';

/** The limit for the rows that differ from those of `prepare`. */
export const maxStateRows = 100_000;

/** Without `prepare`, only some runs begin at a snapshot, so all are compared with empty servers. */
export async function readServer(
  { file }: Testbed,
  { read, changes }: Partial<ServerData> = {},
  isIgnored: (name: string) => boolean,
): Promise<DataChanges> {
  const found = file.prepare.length > 0 ? await changes?.(maxStateRows, isIgnored) : undefined;
  return found ?? { tables: (await read?.(maxStateRows, isIgnored)) ?? [], prepared: undefined };
}
