/**
 * Opens a `LeanConnection` and creates or resumes a session. The member's reply shows whether the
 * session is alive or expired.
 */
import { TargetError, type FencepostError } from '../../../base/domain/errors.ts';
import {
  displayEndpoint,
  displayTarget,
  type Endpoint,
  type Target,
} from '../../../base/domain/target.ts';
import { sessionExpired } from './answers.ts';
import { juteFrames, JuteReader, JuteWriter } from './jute.ts';
import { LeanConnection, type SessionIdentity } from './connection.ts';
import { connectFailure, notServing, openSocket, tlsFailure, unreachable } from './socket.ts';
import {
  firstToConnect,
  noteSilence,
  responsiveFirst,
} from '../../../base/platform/silent-members.ts';

export interface Attachment {
  readonly target: Target;
  /** Undefined creates a new session. */
  readonly session?: SessionIdentity | undefined;
  /** Session timeout requested, in ms; the server grants between 2 and 20 of its ticks. */
  readonly requestedTimeoutMs: number;
  /** A member that has not seen this transaction rejects the connection. */
  readonly lastZxid?: bigint;
  /** Applies to this call and to each later request. */
  readonly requestTimeoutMs: number;
}

/**
 * Tries the members in order until one accepts the session. Members that were silent come last.
 * @throws {TargetError} `session-expired`; `target-unreachable` or `target-not-serving` if none
 * accepts; `target-timeout` if one did not reply
 * @throws {PermissionError} if authentication fails
 */
export async function attach(attachment: Attachment): Promise<LeanConnection> {
  const { target, requestTimeoutMs } = attachment;
  const deadlineMs = performance.now() + requestTimeoutMs;
  let failure: FencepostError | undefined;
  for (const [index, endpoint] of responsiveFirst(target.endpoints).entries()) {
    const shareMs = (deadlineMs - performance.now()) / (target.endpoints.length - index);
    const opened = await open(endpoint, attachment, shareMs);
    if (opened instanceof LeanConnection) return authenticated(opened);
    if (opened.code === 'session-expired') throw opened;
    // An indefinite failure takes precedence: that member may have received the request.
    if (failure?.definite !== false) failure = opened;
  }
  throw failure ?? unreachable(target, 'the target lists no member');
}

/**
 * Finds a member that opens a session, which requires a quorum. It uses new sessions, because
 * parallel attempts to resume one would take it from each other.
 */
export async function servingMember(
  { target, requestTimeoutMs }: Pick<Attachment, 'target' | 'requestTimeoutMs'>,
  preferred: Endpoint,
): Promise<Endpoint | undefined> {
  const attachment = { target, requestTimeoutMs, requestedTimeoutMs: requestTimeoutMs };
  const others = responsiveFirst(target.endpoints).filter((one) => one !== preferred);
  const first = await firstToConnect([preferred, ...others], async (member) => {
    const opened = await open(member, attachment, requestTimeoutMs);
    if (opened instanceof TargetError) throw opened;
    return opened;
  });
  if (Array.isArray(first)) return undefined;
  void first.close();
  return first.member;
}

async function authenticated(connection: LeanConnection): Promise<LeanConnection> {
  try {
    await connection.authenticate();
    return connection;
  } catch (error) {
    connection.drop('authentication failed');
    throw error;
  }
}

/** Returns a connection failure as a value instead of rejecting. */
function open(
  endpoint: Endpoint,
  attachment: Attachment,
  timeoutMs: number,
): Promise<LeanConnection | TargetError> {
  const { target } = attachment;
  return new Promise((resolve) => {
    const socket = openSocket(target, endpoint, () => {
      handshakeSent = true;
      socket.write(connectRequest(attachment));
    });
    const frames = juteFrames();
    let connection: LeanConnection | undefined;
    let handshakeSent = false;
    const refuse = (why: TargetError): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(why);
    };
    const timer = setTimeout(() => {
      const why = `${displayEndpoint(endpoint)} did not answer within ${Math.round(timeoutMs)} ms`;
      noteSilence(endpoint, true);
      refuse(handshakeSent ? silent(target, why) : unreachable(target, why));
    }, timeoutMs);
    socket.on('error', (error) => {
      const failure = handshakeSent ? tlsFailure(target, error) : connectFailure(target, error);
      if (failure !== undefined) refuse(failure);
    });
    socket.on('close', () => {
      refuse(notServing(target));
    });
    socket.on('data', (chunk: Buffer) => {
      for (const frame of frames.push(chunk)) {
        if (connection !== undefined) connection.receive(frame);
        else {
          const answer = connectResponse(frame);
          if (answer === undefined || answer.sessionTimeoutMs <= 0) {
            refuse(answer === undefined ? notServing(target) : sessionExpired(target));
            return;
          }
          clearTimeout(timer);
          noteSilence(endpoint, false);
          connection = new LeanConnection(socket, {
            lastZxid: 0n,
            ...attachment,
            ...answer,
            member: endpoint,
          });
          resolve(connection);
        }
      }
    });
  });
}

function connectRequest({ session, requestedTimeoutMs, lastZxid = 0n }: Attachment): Buffer {
  const protocolVersion = 0;
  return new JuteWriter()
    .int(protocolVersion)
    .long(lastZxid)
    .int(Math.min(Math.round(requestedTimeoutMs), 2 ** 31 - 1))
    .long(session?.id ?? 0n)
    .bytes(session?.password ?? Buffer.alloc(16))
    .bool(false) // a read-only member is of no use to a lock
    .frame();
}

/** Returns undefined if the frame is not a ZooKeeper connect response. */
function connectResponse(
  frame: Buffer,
): { readonly session: SessionIdentity; readonly sessionTimeoutMs: number } | undefined {
  try {
    const reader = new JuteReader(frame);
    reader.int(); // protocol version
    const sessionTimeoutMs = reader.int();
    const id = BigInt.asUintN(64, reader.long());
    return { session: { id, password: Buffer.from(reader.bytes()) }, sessionTimeoutMs };
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function silent(target: Target, why: string): TargetError {
  return new TargetError(`cannot open a ZooKeeper session on ${displayTarget(target)}: ${why}`, {
    code: 'target-timeout',
    hint: 'check for overload or a lost quorum with `srvr` on each member',
  });
}
