/** The last statement of each session, from pg_stat_activity, and the advisory lock that it tries. */
import { known, unknown } from '../../../../base/domain/known.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { RequestSource } from '../../backend/dialect.ts';
import { escapeLiteral } from '../client/connection.ts';
import { activityRemedy } from './activity.ts';

const tryCall = /\b(pg_try_advisory_(?:xact_)?lock(?:_shared)?)\s*\(/i;
/** A number, or the hash of a string. Either may have a cast. */
const key = String.raw`\s*(?:'?(-?\d+)'?|hashtext\('([^'\\]*)'(?:::\w+)?\))(?:::\w+)?\s*`;
const keys = new RegExp(String.raw`^${key}(?:,${key})?\)`, 'i');
const maxHashes = 100;

export const postgresRequests: RequestSource = {
  async readLast({ connection, signal }) {
    const rows = await connection.read(
      `SELECT pid, host(client_addr) || ':' || client_port, application_name, query_start, left(query, 1024),
          state = 'active' AND wait_event_type IS DISTINCT FROM 'Lock'
        FROM pg_stat_activity WHERE datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()`,
      signal,
    );
    if (rows.some(([, , , , text]) => text === '<insufficient privilege>'))
      return unknown("this account cannot see other users' statements", activityRemedy);
    return known(
      rows.map(([session, address, application, id, text, isRunning]) => ({
        session: session ?? '',
        address: address ?? 'local',
        application: application ?? '',
        id: id ?? '',
        text: text ?? '',
        isRunning: isRunning === 't',
      })),
    );
  },
  callReader({ connection, signal }) {
    const hashes = new Map<string, string | undefined>();
    const hashOf = async (text: string): Promise<string | undefined> => {
      if (!hashes.has(text) && hashes.size < maxHashes) {
        const [hash] = await connection.readRow(`SELECT hashtext(${escapeLiteral(text)})`, signal);
        hashes.set(text, hash ?? undefined);
      }
      return hashes.get(text);
    };
    const numberOf = async (number?: string, text?: string): Promise<string | undefined> =>
      text === undefined ? number : ((await hashOf(text)) ?? '?');
    return async (statement) => {
      const call = tryCall.exec(statement);
      if (call === null) return undefined;
      const [, ...parts] = keys.exec(statement.slice(call.index + call[0].length)) ?? [];
      const numbers = [await numberOf(parts[0], parts[1]), await numberOf(parts[2], parts[3])];
      const name = numbers.filter((one) => one !== undefined).join(',');
      const command = (call[1] ?? '').toLowerCase();
      return { command, name: /^[-\d,]+$/.test(name) ? stringToText(name) : undefined };
    };
  },
};
