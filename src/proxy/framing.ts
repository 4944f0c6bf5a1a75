/**
 * Where a request or reply begins and ends on the wire, so that a proxy can drop exactly one.
 * Splitters keep the bytes of an unfinished frame; they never change or reorder bytes.
 */

/** One request as a proxy receives it. */
export interface RequestFrame {
  /** The whole frame. */
  readonly bytes: Uint8Array;
  /** HTTP/2 only: the gRPC path. */
  readonly path?: string;
}

export interface FrameSplitter {
  /** The frames that this chunk finished, each with all its bytes. */
  push(chunk: Uint8Array): readonly Buffer[];
}

export interface Framing {
  readonly id: string;
  splitter(): FrameSplitter;
  /**
   * Key by which a reply finds its request; equal keys pair in order. Undefined: a frame that
   * answers nothing (push message, watch event).
   */
  pairKey(frame: Buffer, direction: 'to-server' | 'to-worker'): string | undefined;
  /** Whether this reply only names another server: what was asked was not done. */
  sendsElsewhere?(reply: Buffer): boolean;
  /**
   * Clients of this protocol take replies in order: once one is missing, every later reply on that
   * connection would be taken for another's, so none may pass.
   */
  readonly inOrder: boolean;
}

/** Splits by a function that finds the end of the first frame, or undefined if it is not all there. */
export function splitterBy(frameEnd: (bytes: Buffer) => number | undefined): FrameSplitter {
  let rest: Buffer = Buffer.alloc(0);
  return {
    push(chunk) {
      rest = Buffer.concat([rest, chunk]);
      const frames: Buffer[] = [];
      for (let end = frameEnd(rest); end !== undefined; end = frameEnd(rest)) {
        frames.push(rest.subarray(0, end));
        rest = rest.subarray(end);
      }
      return frames;
    },
  };
}

/** A gRPC message inside an HTTP/2 stream: a flag, four bytes of length, the message. */
function grpcEnd(bytes: Buffer): number | undefined {
  if (bytes.length < 5) return undefined;
  const end = 5 + bytes.readUInt32BE(1);
  return end <= bytes.length ? end : undefined;
}

/** Messages of one direction of one gRPC call. */
export function grpcSplitter(): FrameSplitter {
  return splitterBy(grpcEnd);
}

function lineFrameEnd(bytes: Buffer): number | undefined {
  const at = bytes.indexOf(0x0a);
  return at === -1 ? undefined : at + 1;
}

/** JSON lines of the business resource: replies in order, and matched by their id. */
export const linesFraming: Framing = {
  id: 'lines',
  splitter: () => splitterBy(lineFrameEnd),
  pairKey: () => '',
  inOrder: false,
};

/** Bytes as they come, for protocols whose frames we cannot read: cuts and delays only. */
export const rawFraming: Framing = {
  id: 'raw',
  splitter: () => ({ push: (chunk) => [Buffer.from(chunk)] }),
  pairKey: () => undefined,
  inOrder: true,
};
