/** Lets a program log in to a temporary Redis server with the credentials of its own server. */
import { connect, createServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Endpoint } from '../../../base/domain/target.ts';
import { rawFraming, type FrameSplitter } from '../../../chaos/proxy/framing.ts';
import { listenOnLoopback, type Listener } from '../../../chaos/proxy/listen.ts';
import { editedConnection, joinSockets } from '../../../chaos/proxy/relay.ts';
import { respFraming } from '../framing.ts';
import { parseResp, serializeResp } from './resp-tree.ts';

/** Returns the names of the accounts, including those that a setup step has created. */
type ReadAccounts = () => Promise<readonly string[]>;

export interface AnyLogin {
  /** Set for temporary servers. */
  readonly readAccounts?: ReadAccounts;
}

function isLogin(frame: Buffer): boolean {
  return /^\*\d\r\n\$\d\r\n(?:auth|hello)\r\n/i.test(frame.toString('latin1', 0, 16));
}

/**
 * The default account of a temporary server accepts any password, but only if it is named. A login
 * to one of `accounts` is not changed, so that its password and permissions apply.
 */
export function asDefaultAccount(frame: Buffer, accounts: readonly string[]): Buffer {
  if (!isLogin(frame)) return frame;
  const root = parseResp(frame);
  const words = root.children ?? [];
  const isAt = (at: number, word: string): boolean => words[at]?.text?.toLowerCase() === word;
  if (isAt(0, 'auth') && words.length === 2) words.splice(1, 0, { type: '$', text: '' });
  // HELLO VERSION [SETNAME NAME] AUTH USER PASSWORD
  const at = [0, isAt(2, 'setname') ? 4 : 2].find((one) => isAt(one, 'auth'));
  const user = at === undefined ? undefined : words[at + 1];
  if (user === undefined || accounts.includes(user.text ?? '')) return frame;
  user.text = 'default';
  return serializeResp(root);
}

/** For commands that have no proxy. It changes logins, and neither decodes nor restricts anything else. */
export function withAnyLogin(client: Socket, readAccounts: ReadAccounts): Duplex {
  let splitter: FrameSplitter | undefined;
  return editedConnection(client, {
    async fromClient(chunk) {
      // An inline command may end without a carriage return, so it has no RESP frame.
      splitter ??= (chunk.toString('latin1', 0, 1) === '*' ? respFraming : rawFraming).splitter();
      const frames = splitter.push(chunk);
      const accounts = frames.some(isLogin) ? await readAccounts() : [];
      return Buffer.concat(frames.map((frame) => asDefaultAccount(frame, accounts)));
    },
  });
}

export function openLoginRelay(server: Endpoint, readAccounts: ReadAccounts): Promise<Listener> {
  const options = { noDelay: true, allowHalfOpen: true };
  const accept = (client: Socket): void => {
    joinSockets(withAnyLogin(client, readAccounts), connect({ ...server, ...options }));
  };
  return listenOnLoopback(createServer(options, accept));
}
