/** Sends requests to a lab's etcd server without a client library. */
import { readFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { requestTimeoutMs } from '../../../chaos/lab/wire.ts';

export interface ClientCertificate {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface HttpAnswer {
  readonly status: number;
  readonly body: string;
}

/** POSTs JSON to etcd's gateway. TLS is not verified, because the server is a child process. */
export function postJson(
  port: number,
  path: string,
  body: unknown,
  tls: ClientCertificate | undefined,
): Promise<HttpAnswer> {
  const options = {
    // A pooled connection may belong to a server that has since been killed.
    agent: false,
    host: '127.0.0.1',
    port,
    path,
    method: 'POST',
    timeout: requestTimeoutMs,
  };
  const request =
    tls === undefined
      ? httpRequest(options)
      : httpsRequest({
          ...options,
          rejectUnauthorized: false,
          cert: readFileSync(tls.certFile),
          key: readFileSync(tls.keyFile),
        });
  return new Promise((resolve, reject) => {
    request.once('timeout', () => {
      request.destroy(new Error(`no answer on port ${port} within ${requestTimeoutMs} ms`));
    });
    request.once('error', reject);
    request.once('response', (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => {
        text += part;
      });
      response.once('error', reject).once('end', () => {
        resolve({ status: response.statusCode ?? 0, body: text });
      });
    });
    request.end(JSON.stringify(body));
  });
}
