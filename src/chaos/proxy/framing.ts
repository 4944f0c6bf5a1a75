/**
 * Finds request and reply boundaries, so that a proxy can drop exactly one frame. Splitters buffer
 * incomplete frames, and never change or reorder bytes.
 */

/** One request as a proxy receives it. */
export interface RequestFrame {
  /** The whole frame. */
  readonly bytes: Uint8Array;
  /** HTTP/2 only: the gRPC path. */
  readonly path?: string;
}

export interface FrameSplitter {
  /** Returns the frames that this chunk completes. */
  push(chunk: Uint8Array): readonly Buffer[];
}

export interface Framing {
  splitter(): FrameSplitter;
  /**
   * The key that matches a reply to its request. Equal keys pair in order. Undefined for an
   * unsolicited frame, such as a push message or watch event.
   */
  pairKey(frame: Buffer, direction: 'to-server' | 'to-worker'): string | undefined;
  /** Whether the reply is a redirect, which means that the request was not executed. */
  sendsElsewhere?(reply: Buffer): boolean;
  /**
   * Clients match replies by order. After one is dropped, all later replies on the connection must
   * be dropped too, or they would match the wrong requests.
   */
  readonly inOrder: boolean;
}

/** The buffer of an incomplete frame grows by this factor, so that its bytes are rarely copied. */
const growth = 4;

/**
 * A frame may share memory with the chunks that it arrived in.
 * @param frameEnd returns the end of the first frame, or undefined if it is incomplete. It is then
 * called again with the same bytes and more.
 */
export function splitterBy(frameEnd: (bytes: Buffer) => number | undefined): FrameSplitter {
  const empty = Buffer.alloc(0);
  /** Begins with the `length` bytes of an incomplete frame. */
  let buffer: Buffer = empty;
  let length = 0;
  const append = (chunk: Uint8Array): void => {
    if (length === 0) buffer = asBuffer(chunk);
    else {
      if (length + chunk.length > buffer.length) {
        const larger = Buffer.allocUnsafe(growth * length + chunk.length);
        buffer.copy(larger, 0, 0, length);
        buffer = larger;
      }
      buffer.set(chunk, length);
    }
    length += chunk.length;
  };
  return {
    push(chunk) {
      append(chunk);
      const frames: Buffer[] = [];
      while (length > 0) {
        const end = frameEnd(buffer.subarray(0, length));
        if (end === undefined) break;
        frames.push(buffer.subarray(0, end));
        length -= end;
        buffer = length === 0 ? empty : buffer.subarray(end);
      }
      return frames;
    },
  };
}

function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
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
  splitter: () => splitterBy(lineFrameEnd),
  pairKey: () => '',
  inOrder: false,
};

/** Treats each chunk as a frame, for opaque protocols. Supports only cuts and delays. */
export const rawFraming: Framing = {
  splitter: () => ({ push: (chunk) => [asBuffer(chunk)] }),
  pairKey: () => undefined,
  inOrder: true,
};
