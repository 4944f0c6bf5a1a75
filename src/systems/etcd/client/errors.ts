/**
 * Translates etcd and gRPC failures into fencepost errors. Parsing of statuses and error text
 * belongs in this module.
 */
import { passwordHint } from '../../../base/domain/client-options.ts';
import { etcdScheme } from '../target.ts';
import {
  FencepostError,
  Interrupted,
  PermissionError,
  TargetError,
  type ErrorDetails,
  errorMessage,
} from '../../../base/domain/errors.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';

/** The operation that failed. It determines whether the error is definite. */
export interface ErrorContext {
  /** The target, safe to print. */
  readonly display: string;
  /** `host:port` of the member that was queried. */
  readonly member: string;
  /** `connect`: nothing was sent. `read`: no side effects. `write`: may have been applied. */
  readonly doing: 'connect' | 'read' | 'write';
  readonly username: string | undefined;
  readonly timeoutMs: number;
}

interface Rule {
  readonly sign: RegExp;
  readonly code: string;
  /** Default: `TargetError`. */
  readonly kind?: new (message: string, details: ErrorDetails) => FencepostError;
  /** The request had no effect: it was never sent, or was rejected before it was proposed. */
  readonly definite: boolean;
  readonly message: (at: ErrorContext, text: Text) => string;
  readonly hint: string;
}

/** etcd3 resends any call that fails with this message, so the interceptor rewrites it. */
export const tokenRefusal = {
  theirs: 'etcdserver: invalid auth token',
  ours: 'etcdserver: the auth token was refused',
} as const;

const rules: readonly Rule[] = [
  {
    sign: /authentication failed, invalid user ID or password/,
    code: 'wrong-password',
    kind: PermissionError,
    definite: true,
    message: (at) => `${at.display} refused the user name or password`,
    hint: 'check FENCEPOST_PASSWORD or the password file, and the user name in the URL',
  },
  {
    sign: /user name is empty|user name not found/,
    code: 'password-needed',
    kind: PermissionError,
    definite: true,
    message: (at) => `${at.display} requires a user and a password, and none was given`,
    hint: `write etcd://USER@host:port and ${passwordHint(etcdScheme)}`,
  },
  {
    sign: /permission denied/,
    code: 'permission-denied',
    kind: PermissionError,
    definite: true,
    message: (at) =>
      `the roles of user ${quoted(at.username ?? '')} do not allow this on ${at.display}`,
    hint: 'list its permissions: etcdctl user get USER --detail',
  },
  {
    sign: /invalid auth token|the auth token was refused|revision of auth store is old/,
    code: 'auth-token-refused',
    kind: PermissionError,
    definite: true,
    message: (at) => `${at.display} no longer accepts the token of this session`,
    hint: 'run the command again to reauthenticate',
  },
  {
    sign: /etcdserver: no leader/,
    code: 'no-leader',
    definite: true,
    message: (at) => `${at.member} of ${at.display} has no leader`,
    hint: 'a majority of the members must be running and connected; check with etcdctl endpoint status --cluster',
  },
  {
    sign: /etcdserver: (?:request timed out|leader changed|server stopped|not capable)/,
    code: 'no-quorum',
    definite: false,
    message: (at, text) =>
      `${at.member} of ${at.display} could not reach a quorum: ${quoted(text)}`,
    hint: 'check for a failed member or an election: etcdctl endpoint status --cluster',
  },
  {
    sign: /database space exceeded/,
    code: 'writes-refused',
    definite: true,
    message: (at) => `${at.display} refuses writes: its database is full (alarm NOSPACE)`,
    hint: 'compact, defragment and disarm the alarm first',
  },
  {
    sign: /too many requests/,
    code: 'target-busy',
    definite: true,
    message: (at) => `${at.display} has too many requests waiting`,
    hint: 'try again later',
  },
  {
    sign: /required revision has been compacted/,
    code: 'compacted',
    definite: true,
    message: (at) => `${at.display} has compacted the requested revision`,
    hint: 'run the command again',
  },
  {
    sign: /requested lease not found/,
    code: 'lease-not-found',
    definite: true,
    message: (at) => `${at.display} has no such lease`,
    hint: 'it expired or was revoked',
  },
  {
    sign: /message larger than max/i,
    code: 'reply-too-big',
    definite: false,
    message: (at) => `the response from ${at.member} is too large`,
    hint: 'use a narrower pattern',
  },
  {
    sign: /self.signed|certificate|unable to verify|altnames|wrong version number|ssl|tls/i,
    code: 'tls-failed',
    definite: true,
    message: (at, text) => `no TLS connection to ${at.member}: ${quoted(text)}`,
    hint: 'check ca=, cert=, key= and servername= in the URL, and whether this port uses TLS',
  },
  {
    sign: /Failed to connect/,
    code: 'target-unreachable',
    definite: true,
    message: (at) =>
      `${at.member} of ${at.display} closes every connection: it is not a plaintext etcd endpoint`,
    hint: 'check that this is the client port; for TLS, use etcds:// and ca=FILE',
  },
  {
    sign: /No connection established|Name resolution failed|ECONNREFUSED|EHOSTUNREACH|ENOTFOUND/,
    code: 'target-unreachable',
    definite: true,
    message: (at, text) => `cannot reach ${at.member} of ${at.display}: ${connectReason(text)}`,
    hint: 'check that the server is running on this port; `fencepost lab up etcd` starts a temporary one',
  },
  {
    sign: /^12 |404|415|Protocol error|http2/i,
    code: 'not-etcd',
    definite: true,
    message: (at, text) => `${at.member} did not reply with the etcd protocol: ${quoted(text)}`,
    hint: 'check host and port of the target',
  },
];

/** Error codes that guarantee that the request had no effect, even for a write. */
export const definiteCodes: readonly string[] = rules.flatMap(({ code, definite }) =>
  definite ? [code] : [],
);

/** @returns the error to throw; `definite` is true if the request certainly had no effect */
export function toFencepostError(cause: unknown, at: ErrorContext): FencepostError {
  if (cause instanceof FencepostError) return cause;
  const { number, text } = readStatus(cause);
  if (number === 1) return new Interrupted();
  // The server uses this message if it reaches the deadline before the client does.
  if (number === 4 || text === 'context deadline exceeded') return timedOut(at, cause);
  const rule = rules.find(({ sign }) => sign.test(`${number} ${text}`));
  const harmless = at.doing !== 'write';
  if (rule !== undefined) {
    return new (rule.kind ?? TargetError)(rule.message(at, text), {
      code: rule.code,
      hint: rule.hint,
      cause,
      definite: rule.definite || harmless,
    });
  }
  return new TargetError(`${at.member} of ${at.display}: ${quoted(text)}`, {
    code: number === 14 ? 'target-lost' : 'server-error',
    hint:
      number === 14
        ? 'the connection was lost; check that the member is running'
        : 'see the log of that member',
    cause,
    definite: harmless,
  });
}

/** etcd3 keeps the status only in the message, as `14 UNAVAILABLE: …`, sometimes after a prefix. */
function readStatus(cause: unknown): { readonly number: number; readonly text: Text } {
  const raw = errorMessage(cause);
  const [, number = '-1', text = raw] = /(\d{1,2}) [A-Z_]+: ([^]*)/.exec(raw) ?? [];
  return { number: Number(number), text: stringToText(shorten(text)) };
}

function timedOut(at: ErrorContext, cause: unknown): FencepostError {
  const connecting = at.doing === 'connect';
  return new TargetError(
    connecting
      ? `cannot reach ${at.member} of ${at.display}: no answer within ${at.timeoutMs} ms`
      : `${at.member} of ${at.display} did not answer within ${at.timeoutMs} ms`,
    {
      code: connecting ? 'target-unreachable' : 'target-timeout',
      hint: 'check whether the member is overloaded or partitioned: etcdctl endpoint status --cluster',
      cause,
      definite: at.doing !== 'write',
    },
  );
}

/** Whether to fail over, because the member is unreachable or has no leader or quorum. */
export function isMemberTrouble(error: Pick<FencepostError, 'code'>): boolean {
  return ['target-unreachable', 'target-lost', 'target-timeout', 'no-leader', 'no-quorum'].includes(
    error.code,
  );
}

function connectReason(text: Text): string {
  if (text.includes('ECONNREFUSED')) return 'connection refused';
  if (/ENOTFOUND|Name resolution failed/.test(text)) return 'unknown host name';
  return quoted(text);
}

function shorten(text: string): string {
  return text
    .replace(/ ?Resolution note:.*$/s, '')
    .replace(
      /^No connection established\. Last error: (?:Error: )?(?!$)/,
      'No connection established: ',
    )
    .slice(0, 300)
    .trim();
}

function quoted(text: string): string {
  return `"${text}"`;
}
