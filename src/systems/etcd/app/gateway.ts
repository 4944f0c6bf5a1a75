/**
 * Decodes calls to etcd's JSON gateway, such as `POST /v3/kv/txn`. Older servers use the prefixes
 * `/v3beta` and `/v3alpha`. Keys are in base64, and 64-bit integers are strings.
 * @see https://etcd.io/docs/v3.5/dev-guide/api_grpc_gateway/
 */
import { z } from 'zod';
import { parseJson } from '../../../base/domain/json.ts';
import { bytesToText } from '../../../base/domain/text.ts';
import type { ApiCall, DecodedReply } from '../../../chaos/proxy/http-proxy.ts';
import { httpReply } from '../../../chaos/proxy/http-wire.ts';
import type { ProxyRoutes } from '../../../chaos/proxy/wire.ts';
import { knownMethods, proxyUrl, requestOf, txnReply } from './wire.ts';

const accepted = httpReply(200);

/** The gateway omits a field that has its default value. */
const txnResponse = z.object({
  succeeded: z.boolean().default(false),
  responses: z.array(z.looseObject({})).default([]),
});
const grantReply = z.object({ ID: z.coerce.bigint(), TTL: z.coerce.number() });

export function decodeGatewayCall(path: string, body: Buffer, routes?: ProxyRoutes): ApiCall {
  const name = /(?:lease\/|member\/)?\w*$/.exec(path.replace(/\?.*/, ''))?.[0].replace('/', '');
  const method = knownMethods.find((known) => known.toLowerCase() === name) ?? 'gateway';
  const decoders: Record<string, ApiCall['decodeReply']> = {
    Txn: decodeTxn,
    LeaseGrant: decodeGrant,
    MemberList: routes && ((reply) => rewriteMembers(reply, routes)),
  };
  return { request: requestOf(method, keysOf(body)), decodeReply: decoders[method] };
}

function keysOf(body: Buffer): readonly string[] {
  const keys: string[] = [];
  parseJson(body.toString(), (field, value) => {
    if (['key', 'name'].includes(field) && typeof value === 'string')
      keys.push(bytesToText(Buffer.from(value, 'base64')));
    return value;
  });
  return keys;
}

function decodeTxn(body: Buffer): DecodedReply {
  const { data } = txnResponse.safeParse(parseJson(body.toString()));
  if (data === undefined) return { body, reply: accepted };
  const reply = txnReply(data.succeeded, data.responses);
  return { body, reply: data.succeeded ? { ...reply, text: accepted.text } : reply };
}

function decodeGrant(body: Buffer): DecodedReply {
  const { data } = grantReply.safeParse(parseJson(body.toString()));
  const session = data && { id: data.ID, timeoutMs: data.TTL * 1000 };
  return { body, reply: { ...accepted, ...(session && { session }) } };
}

function rewriteMembers(body: Buffer, routes: ProxyRoutes): DecodedReply {
  const list = parseJson(body.toString(), (field, value) =>
    field === 'clientURLs' && Array.isArray(value)
      ? value.map((url) => proxyUrl(String(url), routes))
      : value,
  );
  return { body: list === undefined ? body : Buffer.from(JSON.stringify(list)), reply: accepted };
}
