/** Converts Redis, ioredis and socket errors to FencepostErrors. */
import { missingPasswordHint } from '../target.ts';
import {
  FencepostError,
  InternalError,
  Interrupted,
  PermissionError,
  TargetError,
  systemCode,
} from '../../../base/domain/errors.ts';
import type { Endpoint } from '../../../base/domain/target.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { permissionRemedy, refusedAction } from './missing-rights.ts';

/** The operation that failed, which determines whether the failure is definite. */
export interface ErrorContext {
  /** The target without secrets. */
  readonly display: string;
  /** `connect`: nothing was sent. `read`: has no side effects. `write`: may have been executed. */
  readonly doing: 'connect' | 'read' | 'write';
  readonly tls: boolean;
  readonly username: string | undefined;
  readonly hasPassword: boolean;
}

type Words = (at: ErrorContext, text: string) => string;

interface Rule {
  readonly sign: RegExp;
  /** Default: `TargetError`. */
  readonly kind?: typeof PermissionError;
  readonly code: string;
  readonly message: Words;
  readonly hint: string | Words;
}

/**
 * Server replies, by their first word. The server returns each before it executes anything. A reply
 * not listed here is `server-error`, and not definite.
 */
const replies: readonly Rule[] = [
  {
    sign: /^WRONGPASS|^ERR invalid password|^ERR AUTH .*wrong number/i,
    kind: PermissionError,
    code: 'wrong-password',
    message: (at) => `${loginOf(at)} refused the user name or password`,
    hint: 'check FENCEPOST_PASSWORD or the password file, and the user name in the URL; for a password without a user name, use redis://:PASSWORD@HOST',
  },
  {
    sign: /^NOAUTH|^ERR .*without any password configured/,
    kind: PermissionError,
    code: 'password-needed',
    message: (at) => `${at.display} requires a password and none was given`,
    hint: missingPasswordHint,
  },
  {
    sign: /^(?:EXECABORT .*)?NOPERM|The user executing the script can't|ACL failure in script/i,
    kind: PermissionError,
    code: 'permission-denied',
    message: (at, text) =>
      `the account ${quoted(at.username ?? 'default')} cannot ${refusedAction(text)} on ${at.display}`,
    hint: (at, text) => permissionRemedy(text, at.doing),
  },
  {
    sign: /^LOADING/,
    code: 'target-loading',
    message: (at) => `${at.display} is still loading its data`,
    hint: 'try again when it has finished',
  },
  {
    sign: /^READONLY/,
    code: 'target-read-only',
    message: (at) => `${at.display} is a read-only replica`,
    hint: 'point fencepost at its primary',
  },
  {
    sign: /^TRYAGAIN/,
    code: 'slot-moving',
    message: (at) => `${at.display} is migrating this slot, and its keys are on two nodes`,
    hint: 'try again after the migration; check its progress with CLUSTER NODES',
  },
  {
    sign: /^CLUSTERDOWN/,
    code: 'cluster-down',
    message: (at, text) => `${at.display} is not serving requests: ${quoted(text)}`,
    hint: 'repair the cluster first: see CLUSTER INFO',
  },
  {
    sign: /^(?:MOVED|ASK|CROSSSLOT) /,
    code: 'cluster-node',
    message: (at) => `${at.display} is one node of a cluster, and this key is not on it`,
    hint: 'use redis+cluster:// with the hosts of the cluster',
  },
  {
    sign: /^ERR unknown command|^(?:ERR )?(?:unsupported command|(?:command|scripting|eval)\b.{0,40}(?:not (?:allowed|supported|available)|disabled))/i,
    code: 'unknown-command',
    message: (at, text) => `${at.display} returned an error: ${quoted(text)}`,
    hint: 'for a Sentinel, use redis+sentinel://HOST:PORT/PRIMARY_NAME; otherwise, a proxy or an old version may lack the command',
  },
  {
    sign: /^MASTERDOWN/,
    code: 'replica-stale',
    message: (at) =>
      `${at.display} is a replica that lost its primary and refuses to serve stale data`,
    hint: 'point fencepost at the primary, or set replica-serve-stale-data yes',
  },
  {
    sign: /^BUSY /,
    code: 'target-busy',
    message: (at) => `${at.display} is busy running a script`,
    hint: 'try again later',
  },
  {
    sign: /^(?:OOM|NOREPLICAS|MISCONF|EXECABORT)/,
    code: 'writes-refused',
    message: (at, text) => `${at.display} refuses writes: ${quoted(text)}`,
    hint: 'fix the server error, then try again',
  },
  {
    sign: /^ERR DB index is out of range|^ERR invalid DB index/,
    code: 'no-such-database',
    message: (at) => `${at.display} has no database of that number`,
    hint: 'check the number at the end of the URL',
  },
  {
    sign: /^DENIED|^ERR max number of clients/,
    code: 'connection-refused-by-server',
    message: (at, text) => `${at.display} rejected the connection: ${quoted(text)}`,
    hint: 'see the server’s protected-mode and maxclients settings',
  },
];

const socketSentences: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'the connection was reset',
  EPIPE: 'the connection was closed',
  ETIMEDOUT: 'no answer in time',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: 'network unreachable',
  ENOTFOUND: 'no such host name',
  EAI_AGAIN: 'the host name could not be resolved',
};

/** Converts an ioredis, socket or timeout error to a FencepostError. */
export function toFencepostError(error: unknown, at: ErrorContext): FencepostError {
  if (error instanceof FencepostError) return error;
  if (!(error instanceof Error)) {
    return new InternalError('an unknown error occurred', { code: 'internal' });
  }
  const rule = replies.find(({ sign }) => sign.test(error.message));
  if (rule !== undefined) {
    const { kind: Kind = TargetError, code, message } = rule;
    const hint = typeof rule.hint === 'string' ? rule.hint : rule.hint(at, error.message);
    return new Kind(message(at, error.message), { code, hint, definite: true, cause: bare(error) });
  }
  if (error.name === 'ReplyError') {
    return new TargetError(`${at.display} returned an error: ${quoted(error.message)}`, {
      code: 'server-error',
      hint: 'see the Redis server log for the cause',
      cause: bare(error),
      definite: at.doing !== 'write',
    });
  }
  return connectionError(error, at);
}

function connectionError(error: Error, at: ErrorContext): FencepostError {
  const code = systemCode(error, '');
  const definite = at.doing !== 'write';
  const cause = bare(error);
  if (isTlsFailure(error, code)) {
    return new TargetError(`no secure connection to ${at.display}: ${tlsSentence(error, code)}`, {
      code: 'tls-failed',
      hint: 'check ca=, cert=, key= and servername= in the URL; for a plaintext port, use redis://',
      cause,
      definite,
    });
  }
  if (/RESP type|Please report this/.test(error.message)) {
    return new TargetError(`${at.display} does not use the Redis protocol`, {
      code: 'not-redis',
      hint: 'check the port in the URL',
      cause,
      definite,
    });
  }
  const sentence = socketSentences[code] ?? 'the connection was closed';
  if (at.doing !== 'connect') {
    return new TargetError(`lost the connection to ${at.display}: ${sentence}`, {
      code: 'connection-lost',
      hint: 'run the command again',
      cause,
      definite,
    });
  }
  return new TargetError(`cannot reach ${at.display}: ${sentence}`, {
    code: 'target-unreachable',
    hint: unreachableHint(code, at),
    cause,
    definite: true,
  });
}

function unreachableHint(code: string, at: ErrorContext): string {
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return 'check the host name';
  if (code === 'ECONNREFUSED') {
    return 'check that the server is running on this port; `fencepost lab up redis` starts a temporary one';
  }
  return at.tls
    ? 'check that the server is running and uses TLS on this port'
    : 'check that the server is running; if it uses TLS, write rediss://. A proxy may also disconnect on a command that it does not support.';
}

/** A request timed out. The server may have executed it. */
export function requestTimeout(timeoutMs: number, at: ErrorContext): TargetError {
  return new TargetError(`${at.display} did not answer within ${timeoutMs} ms`, {
    code: at.doing === 'connect' ? 'target-unreachable' : 'request-timeout',
    hint:
      at.doing === 'connect'
        ? unreachableHint('', at)
        : 'check that the server is not paused or overloaded',
    cause: new Error(`no reply within ${timeoutMs} ms`),
    definite: at.doing !== 'write',
  });
}

/** The error for a key that the ACL hides from this account. The key may not exist. */
export function unreadable(key: Text): PermissionError {
  return new PermissionError(`this account cannot read the key "${key}"`, {
    code: 'permission-denied',
    hint: 'grant +@read -keys and a key pattern that covers it (ACL SETUSER … ~pattern)',
    definite: true,
  });
}

/** A reply with an unexpected structure. */
export function badReply(what: string): TargetError {
  return new TargetError(`the server's answer to ${what} has an unexpected format`, {
    code: 'bad-reply',
    hint: 'check that the target is a Redis server, not an incompatible proxy',
  });
}

/** Whether an ACL denied the request. */
export function isAclRefusal(error: unknown): error is PermissionError {
  return error instanceof PermissionError && error.code === 'permission-denied';
}

/** A MOVED or ASK reply. */
export interface Redirection {
  readonly kind: 'moved' | 'ask';
  /** The announced address. An empty host means the host of the node that replied. */
  readonly to: Endpoint;
}

/** The redirection in a MOVED or ASK error. Undefined for anything else. */
export function redirection(error: unknown): Redirection | undefined {
  return parseRedirection(serverMessage(error));
}

export function parseRedirection(message: string): Redirection | undefined {
  const match = /^(MOVED|ASK) \d+ (.*):(\d+)$/.exec(message);
  if (match === null) return undefined;
  const [, word, host = '', port] = match;
  return { kind: word === 'ASK' ? 'ask' : 'moved', to: { host, port: Number(port) } };
}

/** Whether a slot migration has left the command's keys on two nodes. */
export function isSlotSplit(error: unknown): boolean {
  return serverMessage(error).startsWith('TRYAGAIN');
}

/** Whether the keys of one command belong to different shards. */
export function isCrossSlot(error: unknown): boolean {
  return serverMessage(error).startsWith('CROSSSLOT');
}

/** The original message behind one of our errors. */
function serverMessage(error: unknown): string {
  return error instanceof TargetError && error.cause instanceof Error ? error.cause.message : '';
}

/** Whether the server does not know the command or subcommand (older version, proxy). */
export function isUnknownCommand(error: unknown): boolean {
  return (
    error instanceof TargetError &&
    (error.code === 'unknown-command' || /unknown (?:redis )?(?:sub)?command/i.test(error.message))
  );
}

/** The server or socket error behind one of our errors. Its message is already escaped. */
export function rootCause(error: Error): Error {
  return error.cause instanceof Error ? rootCause(error.cause) : error;
}

function isTlsFailure(error: Error, code: string): boolean {
  return (
    /^(?:ERR_TLS|ERR_SSL|CERT_|DEPTH_ZERO|UNABLE_TO|SELF_SIGNED|HOSTNAME_MISMATCH|EPROTO)/.test(
      code,
    ) || /certificate|wrong version number|ssl routines/i.test(error.message)
  );
}

function tlsSentence(error: Error, code: string): string {
  if (/wrong version number|packet length/i.test(error.message) || code === 'EPROTO') {
    return 'the server does not use TLS on this port';
  }
  if (/alert certificate required|alert handshake failure/i.test(error.message)) {
    return 'the server requires a client certificate (cert= and key=)';
  }
  if (/alert (?:unknown ca|bad certificate|certificate unknown)/i.test(error.message)) {
    return 'the server does not trust the client certificate';
  }
  const known: Readonly<Record<string, string>> = {
    CERT_HAS_EXPIRED: 'its certificate has expired',
    DEPTH_ZERO_SELF_SIGNED_CERT: 'its certificate is self-signed',
    SELF_SIGNED_CERT_IN_CHAIN: 'its certificate chain ends in an authority that is not trusted',
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'its certificate is not signed by a trusted authority',
    UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'its certificate is not signed by a trusted authority',
    ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate is for another host',
  };
  return known[code] ?? stringToText(error.message);
}

/** Hides a user name given without a password, because it may be a misplaced password. */
function loginOf({ display, hasPassword }: ErrorContext): string {
  return hasPassword ? display : display.replace(/\/\/[^/]*@/, '//');
}

function quoted(text: string): string {
  return `"${stringToText(text)}"`;
}

/** Copies an error without the command that ioredis attaches, which may contain a password. */
function bare(error: Error): Error {
  const copy = new Error(stringToText(error.message));
  copy.name = error.name;
  return copy;
}

/**
 * Returns a server or connection failure as a value.
 * @throws an interruption or an unexpected error
 */
export function tolerated(error: unknown): FencepostError {
  if (error instanceof FencepostError && !(error instanceof Interrupted)) return error;
  throw error;
}
