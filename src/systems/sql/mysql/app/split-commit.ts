/**
 * Separates a MySQL write from its implicit commit, by switching autocommit off for that statement. Unlike
 * START TRANSACTION and COMMIT, that keeps the locks of LOCK TABLES, and ignores `completion_type`.
 */
import { deferred } from '../../../../base/domain/deferred.ts';
import type { SplitCommit } from '../../../../chaos/proxy/split-commit.ts';
import type { WireRequest } from '../../../../chaos/proxy/wire.ts';
import type { StatementFacts } from '../../statements/statement-facts.ts';
import { errorMarker, headerBytes, isProgressReport, packetOf } from './packets.ts';
import { Responses, serverStatus } from './responses.ts';

/**
 * Whether the commit of the request can be held, if no transaction is open. In a procedure, and in a
 * query with several statements, each one commits on its own. TRUNCATE commits in any case.
 */
export function ownCommitOf([first, other]: readonly StatementFacts[]): WireRequest['ownCommit'] {
  if (first === undefined || other !== undefined || first.locksTables === true) return undefined;
  const writes = first.kind === 'write' || (first.kind === 'query' && first.callsWriter === true);
  return writes ? 'only' : undefined;
}

/** @param queryOf makes the packet of a query */
export function splitCommit(
  request: Buffer,
  queryOf: (sql: string) => Buffer,
  deprecateEof: boolean,
): SplitCommit {
  const executed = deferred<undefined>();
  const responses = new Responses(asAutocommitted);
  responses.deprecateEof = deprecateEof;
  const parser = responses.results(() => undefined);
  parser.next();
  const response: Buffer[] = [];
  let awaited: 'setting' | 'result' | 'commit' = 'setting';
  return {
    execute: Buffer.concat([queryOf('SET autocommit = 0'), request]),
    executed: executed.promise,
    commit: queryOf('SET autocommit = 1'),
    take(packet) {
      const payload = packet.subarray(headerBytes);
      const isError = payload[0] === errorMarker;
      if (awaited === 'commit') return isError ? withFailedCommit(response, payload) : response;
      if (awaited === 'setting') {
        awaited = 'result';
        return undefined;
      }
      response.push(packet);
      if (isError ? !isProgressReport(payload) : parser.next(payload).done === true) {
        awaited = 'commit';
        executed.resolve(undefined);
      }
      return undefined;
    },
  };
}

function asAutocommitted(status: number): number {
  return (status | serverStatus.autocommit) & ~serverStatus.inTransaction;
}

/** The error takes the place, and the sequence number, of the packet that ends the result. */
function withFailedCommit(response: readonly Buffer[], error: Buffer): readonly Buffer[] {
  const sequence = response.at(-1)?.readUInt8(3) ?? 1;
  return [...response.slice(0, -1), packetOf(sequence, error)];
}
