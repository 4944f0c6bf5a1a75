/** Splits a Redis connection into RESP values. */
import { type Framing, splitterBy } from '../../chaos/proxy/framing.ts';

/** The number of nested values and payload bytes that follow a RESP header. */
function respBody(
  type: string,
  count: number,
): { readonly values: number; readonly bytes: number } {
  if (type === '$' || type === '=' || type === '!') {
    return { values: 0, bytes: count >= 0 ? Math.trunc(count) + 2 : 0 };
  }
  const values = Number.isInteger(count) && count > 0 ? count : 0;
  if (type === '*' || type === '~' || type === '>') return { values, bytes: 0 };
  if (type === '%') return { values: 2 * values, bytes: 0 };
  // Attributes precede the value they describe.
  if (type === '|') return { values: 2 * values + 1, bytes: 0 };
  return { values: 0, bytes: 0 };
}

/**
 * Every RESP2 and RESP3 header starts with a type byte and ends with CRLF. The returned function
 * continues where it stopped, so that it reads each header of a large frame once.
 */
function respEnd(): (bytes: Buffer) => number | undefined {
  let at = 0;
  let pending = 1;
  return (bytes) => {
    for (; pending > 0; pending -= 1) {
      const lineEnd = bytes.indexOf('\r\n', at);
      if (lineEnd === -1) return undefined;
      const type = String.fromCharCode(bytes[at] ?? 0);
      const body = respBody(type, Number(bytes.toString('latin1', at + 1, lineEnd)));
      if (lineEnd + 2 + body.bytes > bytes.length) return undefined;
      at = lineEnd + 2 + body.bytes;
      pending += body.values;
    }
    const end = at;
    [at, pending] = [0, 1];
    return end;
  };
}

export const respFraming: Framing = {
  splitter: () => splitterBy(respEnd()),
  pairKey: (frame) => (frame.toString('latin1', 0, 1) === '>' ? undefined : ''),
  sendsElsewhere: (reply) => /^-(?:MOVED|ASK) /.test(reply.toString('latin1', 0, 8)),
  inOrder: true,
};
