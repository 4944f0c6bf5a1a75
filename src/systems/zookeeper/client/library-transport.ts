/**
 * Replaces the transport of node-zookeeper-client. The library has no TLS and no `sync`, and it throws
 * an uncaught exception when a server replies with an error number that it does not know.
 */
import type { Socket } from 'node:net';
import type { Target } from '../../../base/domain/target.ts';
import { juteFrames, JuteWriter } from './jute.ts';
import { openSocket } from './socket.ts';

interface Server {
  readonly host: string;
  readonly port: number | string;
}

/** The library assigns `xid` just before it calls `toBuffer`. */
interface Request {
  readonly header: { readonly xid: number; readonly type: number };
  toBuffer(): Buffer;
}

type ReplyCallback = (error: unknown) => void;

/** The library's internal connection manager. package.json pins its version. */
export interface ConnectionManager {
  socket?: Socket;
  /** In the order in which they are tried. The one in use precedes `nextServerIndex`. */
  readonly servers: readonly Server[];
  readonly nextServerIndex: number;
  readonly state: number;
  readonly connectTimeout: number;
  readonly packetQueue: { shift(): unknown };
  readonly pendingQueue: { readonly request: Request; readonly callback: ReplyCallback }[];
  connect: () => void;
  queue(request: Request, callback: ReplyCallback): void;
  setState(state: number): void;
  findNextServer(use: (server: Server) => void): void;
  onSocketConnected(): void;
  onSocketData(frame: Buffer): void;
  onSocketDrain(): void;
  onSocketClosed(): void;
}

const connecting = 1;
const lowestKnownError = -115;
const syncOpcode = 9;
const replyHeader = { xidAt: 4, errorAt: 16 } as const;

export function replaceTransport(
  manager: ConnectionManager,
  target: Target,
  onError: (error: Error) => void,
): void {
  const connect = (): void => {
    manager.setState(connecting);
    manager.findNextServer((server) => {
      // The connection may have been dropped while the library waited to retry.
      if (manager.connect !== connect) return;
      try {
        manager.socket = open(manager, target, server).on('error', onError);
      } catch (error) {
        if (!(error instanceof Error)) throw error;
        onError(error);
      }
    });
  };
  manager.connect = connect;
}

/** Empties the library's queue and closes its socket without letting it reconnect. */
export function dropConnection(manager: ConnectionManager): void {
  manager.connect = () => undefined;
  while (manager.packetQueue.shift() !== undefined);
  manager.socket?.destroy();
}

export function queueSync(manager: ConnectionManager, path: string, callback: ReplyCallback): void {
  const header = { xid: 0, type: syncOpcode };
  const toBuffer = (): Buffer =>
    new JuteWriter().int(header.xid).int(header.type).string(path).frame();
  manager.queue({ header, toBuffer }, callback);
}

function open(manager: ConnectionManager, target: Target, { host, port }: Server): Socket {
  const frames = juteFrames();
  const socket = openSocket(target, { host, port: Number(port) }, () => {
    clearTimeout(timer);
    manager.onSocketConnected();
  });
  const timer = setTimeout(() => socket.destroy(), manager.connectTimeout);
  return socket
    .on('data', (chunk: Buffer) => {
      for (const frame of frames.push(chunk)) deliver(manager, frame);
    })
    .on('drain', () => {
      manager.onSocketDrain();
    })
    .on('close', () => {
      clearTimeout(timer);
      manager.onSocketClosed();
    });
}

function deliver(manager: ConnectionManager, frame: Buffer): void {
  try {
    const isReply = manager.state !== connecting && frame.readInt32BE(replyHeader.xidAt) >= 0;
    const code = isReply ? frame.readInt32BE(replyHeader.errorAt) : 0;
    if (isReply && code === 0 && awaitsSync(manager)) manager.pendingQueue.shift()?.callback(null);
    else if (code >= lowestKnownError) manager.onSocketData(frame);
    else
      manager.pendingQueue.shift()?.callback({ code, name: `ERROR_${-code}`, getCode: () => code });
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    manager.socket?.destroy(error);
  }
}

/** The library would close the connection on this reply, because it cannot decode it. */
function awaitsSync({ pendingQueue }: ConnectionManager): boolean {
  return pendingQueue[0]?.request.header.type === syncOpcode;
}
