/** What a MySQL server loses when it restarts. */
import { parseTargetUrl } from '../../../../base/domain/parse-target.ts';
import type { UncopiedState } from '../../../../chaos/lab/lab.ts';
import { openSessions } from '../client/sessions.ts';
import { mysqlScheme } from '../target.ts';

const memoryTables = `SELECT TABLE_NAME FROM information_schema.TABLES
  WHERE ENGINE = 'MEMORY' AND TABLE_TYPE = 'BASE TABLE'`;

export async function readMemoryState(url: string): Promise<UncopiedState> {
  const { withSession } = await openSessions(parseTargetUrl(url, [mysqlScheme]));
  return withSession(async (send) => ({
    settings: JSON.stringify(await send('SHOW GLOBAL VARIABLES')),
    'MEMORY tables': JSON.stringify(await send(memoryTables)),
  }));
}
