/** A server without accounts refuses a login. So the proxy of a temporary one hands out a token, and removes it from each call. */
import type { Http2RelayOptions } from '../../../chaos/proxy/http2-relay.ts';
import type { ApiCall } from '../../../chaos/proxy/http-proxy.ts';

export interface AnyLogin {
  readonly acceptsAnyLogin?: boolean;
}

const token = 'fencepost';
const omittedHeaders = ['token', 'authorization'];
/** An AuthenticateResponse with only its field 2, after the header of a gRPC message. */
const grpcReply = Buffer.of(
  0,
  0,
  0,
  0,
  token.length + 2,
  0x12,
  token.length,
  ...Buffer.from(token),
);
const gatewayReply = {
  status: 200,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ header: {}, token }),
};

export const grpcLogin: Pick<Http2RelayOptions, 'answer' | 'omittedHeaders'> = {
  answer: (path) => (path === '/etcdserverpb.Auth/Authenticate' ? grpcReply : undefined),
  omittedHeaders,
};

export function gatewayLogin(path: string): Pick<ApiCall, 'answer' | 'omittedHeaders'> {
  return { answer: path.endsWith('/auth/authenticate') ? gatewayReply : undefined, omittedHeaders };
}
