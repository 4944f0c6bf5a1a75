/**
 * Separates a PostgreSQL write from its implicit commit. The extended protocol commits at Sync, so a Flush
 * takes the place of that. A simple query with one statement is sent in the extended protocol, because a
 * procedure cannot commit in a transaction block. Several statements already run in such a block.
 * @see https://www.postgresql.org/docs/current/protocol-flow.html#PROTOCOL-FLOW-MULTI-STATEMENT
 */
import { serialize } from 'pg-protocol';
import { deferred } from '../../../../base/domain/deferred.ts';
import { maxKeptBytes } from '../../../../chaos/proxy/size-limits.ts';
import type { SplitCommit } from '../../../../chaos/proxy/split-commit.ts';
import type { WireRequest } from '../../../../chaos/proxy/wire.ts';
import type { StatementFacts } from '../../statements/statement-facts.ts';
import { headerBytes, typeOf } from './messages.ts';

/** The messages of a request that ends with ReadyForQuery. */
export interface SyncedRequest {
  readonly messages: readonly Buffer[];
  /** Normalized. */
  readonly texts: readonly string[];
  readonly statements: readonly StatementFacts[];
}

/** An implicit transaction is never idle, so that timeout must not end the explicit one. */
const begin = 'BEGIN; SET LOCAL idle_in_transaction_session_timeout = 0';

/** Whether the commit of the request can be held, if no transaction is open. */
export function ownCommitOf({
  messages,
  texts,
  statements,
}: SyncedRequest): WireRequest['ownCommit'] {
  const kinds = new Set(statements.map(({ kind }) => kind));
  const mayWrite = statements.some(
    ({ kind, verbs, callsWriter }) => kind === 'program' || verbs.length > 0 || callsWriter,
  );
  const isWork = [...kinds].every((kind) => /^(?:query|write|program|session)$/.test(kind));
  // The data of a COPY follows only after a reply.
  if (!mayWrite || !isWork || texts.some((text) => /(?:^|; ?)COPY\b/i.test(text))) return undefined;
  if (!kinds.has('program')) return 'only';
  const query = simpleQueryOf(messages);
  if (query === undefined) return 'last';
  // A text that was not parsed also counts as one program, although it may have several statements.
  const isCall = /^(?:CALL|DO|EXECUTE)\b/i.test(texts[0] ?? '') && query.length <= maxKeptBytes;
  return isCall && statements.length === 1 ? 'last' : undefined;
}

export function splitCommit({ messages, texts, statements }: SyncedRequest): SplitCommit {
  const query = simpleQueryOf(messages);
  if (query === undefined) return beforeSync(messages.slice(0, -1), texts.length, (all) => all);
  if (statements.length > 1) return inBlock(query);
  const extended = [
    parseMessageOf(query),
    serialize.bind(),
    serialize.describe({ type: 'P' }),
    serialize.execute(),
  ];
  // A simple query gets no ParseComplete, BindComplete or NoData.
  return beforeSync(extended, 1, (all) =>
    withoutUncommittedTag(all.filter((message) => !'12n'.includes(typeOf(message)))),
  );
}

function simpleQueryOf(messages: readonly Buffer[]): Buffer | undefined {
  return messages.find((message) => typeOf(message) === 'Q');
}

/** It copies the bytes of the text, whose encoding is the client's. */
function parseMessageOf(query: Buffer): Buffer {
  const [unnamed, noParameterTypes] = [Buffer.alloc(1), Buffer.alloc(2)];
  const message = Buffer.concat([
    Buffer.from('P\0\0\0\0'),
    unnamed,
    query.subarray(headerBytes),
    noParameterTypes,
  ]);
  message.writeInt32BE(message.length - 1, 1);
  return message;
}

function beforeSync(
  messages: readonly Buffer[],
  executions: number,
  forClient: (response: readonly Buffer[]) => readonly Buffer[],
): SplitCommit {
  const executed = deferred<undefined>();
  const response: Buffer[] = [];
  let resultsLeft = executions;
  return {
    execute: Buffer.concat([...messages, serialize.flush()]),
    executed: executed.promise,
    commit: serialize.sync(),
    take(message) {
      const type = typeOf(message);
      response.push(message);
      // CommandComplete, PortalSuspended and EmptyQueryResponse end an execution. An error ends them all.
      if ('CsI'.includes(type)) resultsLeft -= 1;
      if (resultsLeft === 0 || type === 'E') executed.resolve(undefined);
      return type === 'Z' ? forClient(response) : undefined;
    },
  };
}

/** After an error, the server takes the COMMIT for a ROLLBACK. */
function inBlock(query: Buffer): SplitCommit {
  const executed = deferred<undefined>();
  const response: Buffer[] = [];
  let answered = 0;
  let hasFailed = false;
  return {
    execute: Buffer.concat([serialize.query(begin), query]),
    executed: executed.promise,
    commit: serialize.query('COMMIT'),
    take(message) {
      const type = typeOf(message);
      const isOfQuery = answered === 1;
      if (type !== 'Z') {
        hasFailed ||= isOfQuery && type === 'E';
        if (isOfQuery || type !== 'C') response.push(message);
        return undefined;
      }
      answered += 1;
      if (isOfQuery) executed.resolve(undefined);
      if (answered < 3) return undefined;
      return [...(hasFailed ? response : withoutUncommittedTag(response)), message];
    },
  };
}

/** A simple query commits before its last CommandComplete, so the error of a failed commit replaces that. */
function withoutUncommittedTag(response: readonly Buffer[]): readonly Buffer[] {
  if (!response.some((message) => typeOf(message) === 'E')) return response;
  const tag = response.findLast((message) => typeOf(message) === 'C');
  return response.filter((message) => message !== tag);
}
