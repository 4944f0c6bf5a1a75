/**
 * Checks whether a server is running. An accepted connection does not show that: the kernel accepts
 * one for a frozen process, and a port forwarder for a dead one.
 */
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { systemCode } from '../../base/domain/errors.ts';
import type { Endpoint, TlsOptions } from '../../base/domain/target.ts';
import { tlsOptions } from '../../base/platform/tls-options.ts';
import { requestTimeoutMs } from '../protocol/timing.ts';

export interface Probe {
  /** Undefined if the system is unknown. An accepted connection then has to suffice. */
  readonly greeting: string | undefined;
  readonly tls: TlsOptions | undefined;
}

/** Whether the server replies to the greeting. Sends no password. */
export function answers(
  { host, port }: Endpoint,
  { greeting, tls }: Probe,
  timeoutMs = requestTimeoutMs,
): Promise<boolean> {
  const socket =
    tls === undefined ? connect({ host, port }) : connectTls({ host, port, ...tlsOptions(tls) });
  const timer = setTimeout(() => socket.destroy(), timeoutMs);
  let hasAnswered = false;
  socket.once(greeting === undefined ? 'connect' : 'data', () => {
    hasAnswered = true;
    socket.destroy();
  });
  if (greeting !== undefined) socket.write(greeting);
  // The close event follows every error.
  socket.on('error', () => undefined);
  return new Promise((resolve) => {
    socket.once('close', () => {
      clearTimeout(timer);
      resolve(hasAnswered);
    });
  });
}

/** Whether nothing listens at this address. A frozen server, and one that is cut off, stay silent instead. */
export function refusesConnections({ host, port }: Endpoint): Promise<boolean> {
  const socket = connect({ host, port });
  const timer = setTimeout(() => socket.destroy(), requestTimeoutMs);
  let isRefused = false;
  socket.once('connect', () => socket.destroy());
  socket.on('error', (error) => (isRefused = systemCode(error, '') === 'ECONNREFUSED'));
  return new Promise((resolve) => {
    socket.once('close', () => {
      clearTimeout(timer);
      resolve(isRefused);
    });
  });
}
