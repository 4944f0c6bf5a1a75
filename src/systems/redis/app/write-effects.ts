/** What a command may change, and what its reply proves about that. */
import type { DataAccess, WriteEffect } from '../../../chaos/proxy/facts.ts';
import { maskName } from '../../../chaos/proxy/mask.ts';
import type { WireReply, WireRequest } from '../../../chaos/proxy/wire.ts';

/** Unless it fails, such a command has written, even if the key already had that value. */
const alwaysWrites =
  /^(?:[mh]?set|hmset|p?setex|getset|append|setrange|setbit|lset|[lr]push|xadd|[hz]?(?:incr|decr)\w*|zadd|geoadd)$/;
const conditionOption = /^(?:nx|xx|gt|lt|ifd?eq|ifd?ne|nomkstream)$/i;

/** @param values the arguments other than keys */
export function mayWriteNothing(command: string, values: readonly string[]): boolean {
  const hasOptions = /^(?:set|[zx]add|geoadd)$/.test(command);
  const options = command === 'set' ? values.slice(1) : values;
  return (
    !alwaysWrites.test(command) ||
    (hasOptions && options.some((word) => conditionOption.test(word)))
  );
}

/** @param fields the arguments after the key, if the command changes fields of a hash and has no more */
export function accessOf(
  keys: readonly string[],
  writes: boolean,
  fields?: readonly string[],
): DataAccess {
  const names = [...new Set(keys.map(maskName))];
  const columns = fields?.filter((_, at) => at % 2 === 0).map((one) => maskName(one).toLowerCase());
  return {
    reads: writes ? [] : names,
    writes: writes ? names.map((name) => ({ name, columns })) : [],
    opaque: writes && names.length === 0,
  };
}

export function joinAccess(requests: readonly WireRequest[], isWatched: boolean): DataAccess {
  const all = requests.flatMap(({ access }) => access ?? []);
  return {
    reads: [...new Set(all.flatMap(({ reads }) => reads))],
    writes: all.flatMap(({ writes }) => writes),
    opaque: all.some(({ opaque }) => opaque),
    readsMore: isWatched || all.some(({ readsMore }) => readsMore),
  };
}

export function effectOf(request: WireRequest, { text, status }: WireReply): WriteEffect {
  if (request.effect !== 'write' || status === 'resend') return 'wrote-nothing';
  // A script keeps what it wrote before an error.
  if (request.condition === 'hidden' && text.startsWith('error')) return 'unknown';
  if (status === 'rejected') return 'wrote-nothing';
  if (request.awaitsReplicas === true) return 'wrote-nothing';
  if (request.blocking === true) return text === 'nil' ? 'wrote-nothing' : 'wrote';
  return request.unreported === true ? 'unknown' : 'wrote';
}
