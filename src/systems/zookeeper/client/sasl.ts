/** The SASL login. It belongs to a connection, so every new connection of a session repeats it. */
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { PermissionError } from '../../../base/domain/errors.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { answerChallenge } from './digest-md5.ts';
import { juteFrames, JuteReader, JuteWriter } from './jute.ts';
import { unreachable } from './socket.ts';

const saslOpcode = 102;
const xid = 1;
/** ZooKeeper uses this name on every host. */
const uri = 'zookeeper/zk-sasl-md5';

/**
 * @param socket has a session and no request in flight
 * @throws {PermissionError} `password-needed`, `sasl-not-supported` or `auth-failed`
 * @throws {TargetError} the connection failed
 */
export async function saslLogin(socket: Socket, target: Target, timeoutMs: number): Promise<void> {
  const failure = (code: string, problem: string, hint: string): PermissionError =>
    new PermissionError(`${displayTarget(target)} ${problem}`, { code, hint, definite: true });
  const { username, password } = target;
  if (username === undefined || password === undefined) {
    throw failure(
      'password-needed',
      'requires a user name and a password for SASL',
      'write USER@ before the host, and set FENCEPOST_PASSWORD or use --password-file FILE',
    );
  }
  const challenge = await exchange(socket, '', target, timeoutMs);
  const answer = answerChallenge(challenge, {
    username,
    password: password.reveal(),
    uri,
    clientNonce: randomUUID(),
  });
  if (answer === undefined) {
    throw failure(
      'sasl-not-supported',
      'does not offer SASL DIGEST-MD5',
      'remove sasl= to use a digest login or a client certificate; Kerberos (GSSAPI) is not supported',
    );
  }
  if ((await exchange(socket, answer.response, target, timeoutMs)) !== answer.serverProof) {
    throw failure(
      'auth-failed',
      'rejected the SASL user name or password',
      'compare them with the user_NAME entries in the JAAS file of the server',
    );
  }
}

/**
 * Sends one token, and suspends the socket's other readers until the reply arrives.
 * @returns the server's token, or an empty string if it refused
 */
function exchange(
  socket: Socket,
  token: string,
  target: Target,
  timeoutMs: number,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const readers = socket.listeners('data') as ((chunk: Buffer) => void)[];
    const frames = juteFrames();
    const restore = (): void => {
      clearTimeout(timer);
      socket.off('close', fail).off('data', read);
      for (const reader of readers) socket.on('data', reader);
    };
    const fail = (): void => {
      restore();
      reject(unreachable(target, 'no reply to the SASL login'));
    };
    const read = (chunk: Buffer): void => {
      const reply = frames
        .push(chunk)
        .map(tokenOf)
        .find((one) => one !== undefined);
      if (reply === undefined) return;
      restore();
      resolve(reply);
    };
    const timer = setTimeout(fail, timeoutMs).unref();
    for (const reader of readers) socket.off('data', reader);
    socket.on('data', read).on('close', fail);
    socket.write(new JuteWriter().int(xid).int(saslOpcode).string(token).frame());
  });
}

/** Undefined for the reply to another request, such as a ping. */
function tokenOf(frame: Buffer): string | undefined {
  try {
    const reader = new JuteReader(frame);
    if (reader.int() !== xid) return undefined;
    reader.long(); // zxid
    return reader.int() === 0 ? reader.string() : '';
  } catch (error) {
    if (error instanceof RangeError) return '';
    throw error;
  }
}
