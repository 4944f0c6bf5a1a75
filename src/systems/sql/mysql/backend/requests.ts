/** The last statement of each session, from performance_schema, and the named lock that it asks for. */
import { known, unknown } from '../../../../base/domain/known.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { RequestSource } from '../../backend/dialect.ts';
import { orUnknown } from '../../client/connection.ts';
import { namedLocks } from './named-locks.ts';

const getLock = /\bGET_LOCK\s*\(\s*(?:'((?:[^'\\]|'')*)'\s*,|"([^"\\]*)"\s*,)?/i;

export const mysqlRequests: RequestSource = {
  async readLast({ connection, database, signal }) {
    const rows = await orUnknown(
      connection.read(
        `SELECT t.PROCESSLIST_ID, t.PROCESSLIST_HOST, s.EVENT_ID, LEFT(s.SQL_TEXT, 1024),
            s.END_EVENT_ID IS NULL AND COALESCE(t.PROCESSLIST_STATE, '') NOT LIKE '%lock%'
          FROM performance_schema.events_statements_current s JOIN performance_schema.threads t USING (THREAD_ID)
          WHERE t.PROCESSLIST_ID IS NOT NULL AND s.NESTING_EVENT_LEVEL = 0`,
        signal,
      ),
    );
    if (rows.kind === 'unknown')
      return unknown(rows.reason, 'grant SELECT on performance_schema.*');
    // Our own statement is there if statements are recorded at all.
    if (rows.value.length === 0)
      return unknown(
        'it does not record the last statement of each session',
        'enable performance_schema, its statement instruments and its consumer events_statements_current',
      );
    return known(
      rows.value
        .filter(([session]) => session !== database.sessionId)
        .map(([session, address, id, text, isRunning]) => ({
          session: session ?? '',
          address: address ?? 'local',
          application: '',
          id: id ?? '',
          text: text ?? '',
          isRunning: isRunning === '1',
        })),
    );
  },
  callReader:
    ({ database }) =>
    (statement) => {
      const [call, single, double] = getLock.exec(statement) ?? [];
      if (call === undefined) return Promise.resolve(undefined);
      const typed = single?.replaceAll("''", "'") ?? double;
      const name =
        typed === undefined ? undefined : namedLocks.normalize(stringToText(typed), database);
      return Promise.resolve({ command: 'GET_LOCK', name });
    },
};
