/** Redis Cluster hash slots. Keys in one slot share a node and can be updated atomically. */
import calculateSlot from 'cluster-key-slot';
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';

/** 0 to 16383: CRC16 of the part between the first braces, or of the whole key. */
export function slotOf(key: Text): number {
  return calculateSlot(textToBuffer(key));
}

const keyless = new Set(
  'SCAN DBSIZE INFO ROLE TIME PUBSUB CLIENT HELLO PING CONFIG CLUSTER ACL COMMAND'.split(' '),
);
const keyAtSecond = new Set('OBJECT MEMORY XINFO'.split(' '));

/** The first key of a command. The server requires all of its keys to be in one slot. */
export function keyOf([name, ...args]: readonly [string, ...(string | number | Uint8Array)[]]):
  | Text
  | undefined {
  const isScript = name.startsWith('EVAL');
  if (keyless.has(name) || (isScript && Number(args[1]) === 0)) return undefined;
  const key = isScript ? args[2] : args[keyAtSecond.has(name) ? 1 : 0];
  if (key === undefined) return undefined;
  return key instanceof Uint8Array ? bytesToText(key) : stringToText(String(key));
}
