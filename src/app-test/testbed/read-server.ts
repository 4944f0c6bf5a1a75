/** Reads the data of one server that `serial` compares. */
import { lockChannel } from '../../chaos/model/app-report.ts';
import type { Service } from '../../chaos/services/services.ts';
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

/** Of the user's servers, only the keys of the test on its lock service are read. */
export function isRead(
  { temporary, comparedKeys }: Testbed,
  channel: string,
  service: Service,
): boolean {
  return temporary.includes(service) || (channel === lockChannel && comparedKeys !== undefined);
}

export async function readCompared(
  testbed: Testbed,
  channel: string,
  isIgnored: (name: string) => boolean,
): Promise<DataChanges> {
  const { data } = testbed.services.get(channel) ?? {};
  const { comparedKeys } = testbed;
  if (channel !== lockChannel || comparedKeys === undefined)
    return readServer(testbed, data, isIgnored);
  const tables = (await data?.read?.(maxStateRows, isIgnored)) ?? [];
  return { tables: tables.filter(comparedKeys.includes), prepared: undefined };
}
