/** Parses and serializes one RESP2 or RESP3 value. Unlike a client's parser, it keeps every type. */

export interface RespNode {
  /** The type byte. */
  type: string;
  /** Latin-1, so that any bytes survive. Undefined for an aggregate and for a RESP2 nil. */
  text?: string;
  /** In a map, names and values alternate. Attributes are followed by the value that they describe. */
  children?: RespNode[];
}

const blobTypes = '$=!';
const pairTypes = '%|';
const aggregateTypes = `*~>${pairTypes}`;

/** @param frame one complete value */
export function parseResp(frame: Buffer): RespNode {
  let at = 0;
  const readTo = (end: number): string => {
    const text = frame.toString('latin1', at, end);
    at = end + 2;
    return text;
  };
  const next = (): RespNode => {
    const line = readTo(frame.indexOf('\r\n', at));
    const [type, text] = [line.charAt(0), line.slice(1)];
    if (!(blobTypes + aggregateTypes).includes(type)) return { type, text };
    const size = Number(text);
    if (size < 0) return { type };
    if (blobTypes.includes(type)) return { type, text: readTo(at + size) };
    const length = pairTypes.includes(type) ? 2 * size + Number(type === '|') : size;
    return { type, children: Array.from({ length }, next) };
  };
  return next();
}

export function serializeResp(node: RespNode): Buffer {
  return Buffer.from(format(node), 'latin1');
}

function format({ type, text, children }: RespNode): string {
  if (children !== undefined) {
    const size = pairTypes.includes(type) ? Math.floor(children.length / 2) : children.length;
    return `${type}${size}\r\n${children.map(format).join('')}`;
  }
  if (text === undefined) return `${type}-1\r\n`;
  return blobTypes.includes(type) ? `${type}${text.length}\r\n${text}\r\n` : `${type}${text}\r\n`;
}
