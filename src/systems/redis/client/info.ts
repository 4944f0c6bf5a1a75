/** The fields of INFO. A hosted server omits many of them, and a missing field is never zero. */
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import { asBuffer, parsePairs } from './replies.ts';
import type { RequestOptions, Sender } from './session.ts';
import { absent, answered } from './support.ts';

export type InfoReply = Known<ReadonlyMap<string, string>>;

/** Joins the replies to INFO for several sections. Unknown if none was answered. */
export function parseInfo(...replies: readonly unknown[]): InfoReply {
  const sections = replies.map((reply) =>
    answered(reply, 'INFO', (text) => parsePairs(asBuffer(text, 'INFO').toString(), /\r?\n/, ':')),
  );
  const [first] = sections;
  if (first !== undefined && sections.every(({ kind }) => kind === 'unknown')) return first;
  return known(new Map(sections.flatMap((one) => (one.kind === 'unknown' ? [] : [...one.value]))));
}

export async function readInfo(
  server: Sender,
  section: string,
  how: RequestOptions,
): Promise<InfoReply> {
  return parseInfo(...(await server.sendAll([['INFO', section]], how)));
}

export function infoField<T>(info: Known<ReadonlyMap<string, T>>, field: string): Known<T> {
  if (info.kind === 'unknown') return info;
  const value = info.value.get(field);
  return value === undefined ? absent(`INFO has no ${field}`, field) : known(value);
}

export function infoNumber(info: InfoReply, field: string): Known<number> {
  const text = infoField(info, field);
  if (text.kind === 'unknown') return text;
  return /^-?\d+$/.test(text.value)
    ? known(Number(text.value))
    : unknown(`${field} in INFO is not a number`);
}

/** `standalone`, `cluster` or `sentinel`, from the fields of INFO. Valkey 8 renamed the field. */
export function serverMode(info: ReadonlyMap<string, string> | undefined): string | undefined {
  return info?.get('server_mode') ?? info?.get('redis_mode');
}
