/** Parses the connections and watches that the AdminServer reports. */
import { stringToText } from '../../../base/domain/text.ts';
import type { MemberConnection } from './member-connection.ts';

export function connectionsFromAdmin(
  body: Readonly<Record<string, unknown>>,
  member: string,
): MemberConnection[] {
  const lists = [body['connections'], body['secure_connections']];
  return lists.flatMap(rows).flatMap((row) => adminConnection(row, member) ?? []);
}

function adminConnection(row: unknown, member: string): MemberConnection | undefined {
  if (typeof row !== 'object' || row === null) return undefined;
  const fields = new Map(Object.entries(row));
  const sessionId = toSessionId(fields.get('session_id'));
  if (sessionId === undefined || sessionId === 0n) return undefined;
  return {
    sessionId,
    address: stringToText(text(fields.get('remote_socket_address')).replace(/^\//, '')),
    timeoutMs: number(fields.get('session_timeout')),
    packetsReceived: number(fields.get('packets_received')),
    lastOperation: stringToText(text(fields.get('last_operation'))),
    lastResponseMs: number(fields.get('last_response_time')),
    member,
    source: 'AdminServer',
  };
}

export function watchesFromAdmin(
  body: Readonly<Record<string, unknown>>,
): { sessionId: bigint; path: string }[] {
  // The field name varies by version. 3.8 uses path_to_session_ids.
  const byPath = body['path_to_session_ids'] ?? body['path_to_ids'];
  if (typeof byPath !== 'object' || byPath === null) return [];
  return Object.entries(byPath).flatMap(([path, ids]) =>
    rows(ids).flatMap((id) => {
      const sessionId = toSessionId(id);
      return sessionId === undefined ? [] : [{ sessionId, path }];
    }),
  );
}

/** AdminServer prints session ids as signed decimals, some as 0x…: both become the unsigned id. */
export function toSessionId(value: unknown): bigint | undefined {
  if (typeof value !== 'string' && typeof value !== 'number') return undefined;
  const digits = String(value);
  if (!/^(?:-?\d+|0x[0-9a-fA-F]+)$/.test(digits)) return undefined;
  return BigInt.asUintN(64, BigInt(digits));
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

function number(value: unknown): number | undefined {
  return typeof value === 'number' ? value : undefined;
}

function rows(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as readonly unknown[]) : [];
}
