/** A relay that refuses Status requests without a token, as the source code of etcd 3.6 does. */
import { once } from 'node:events';
import { connect, createServer, type IncomingHttpHeaders } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

const refusal = {
  'content-type': 'application/grpc',
  'grpc-status': '3',
  'grpc-message': 'etcdserver: user name is empty',
};

/** @returns the target URL with the relay's port */
export async function statusGate(target: string): Promise<string> {
  const url = new URL(target);
  const upstream = connect(`http://${url.host}`);
  const server = createServer().on('stream', (stream, headers) => {
    // Clients cancel their streams when they close.
    stream.on('error', () => undefined);
    if (headers[':path']?.endsWith('/Status') === true && headers.token === undefined) {
      stream.resume().respond(refusal, { endStream: true });
      return;
    }
    const request = upstream.request(headers).on('error', () => stream.destroy());
    let trailers: IncomingHttpHeaders = {};
    request.on('trailers', (received: IncomingHttpHeaders) => (trailers = received));
    request.on('response', (response) => {
      if (stream.destroyed) return;
      const endStream = 'grpc-status' in response;
      stream.respond(response, { endStream, waitForTrailers: !endStream });
      if (!endStream) request.pipe(stream);
    });
    stream
      .on('wantTrailers', () => {
        stream.sendTrailers(trailers);
      })
      .pipe(request);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    upstream.destroy();
    server.close();
  });
  url.port = String((server.address() as AddressInfo).port);
  return url.href;
}
