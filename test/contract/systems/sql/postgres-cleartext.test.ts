/** A server that asks for the password itself, as PostgreSQL does for LDAP, and as anybody on the way could. */
import { createServer, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { describe, expect, onTestFinished, test } from 'vitest';
import { listenOnLoopback } from '../../../../src/chaos/proxy/listen.ts';
import { ignoreErrors, readBytes } from '../../../../src/chaos/proxy/relay.ts';
import { openPostgresDatabase } from '../../../../src/systems/sql/postgres/app/app-service.ts';
import { PostgresConnection } from '../../../../src/systems/sql/postgres/client/connection.ts';
import { makeAuthority, makeCertificate } from '../../../helpers/certificates.ts';
import { forever } from '../../locks/backend/subject.ts';
import { openSql } from './database.ts';

const { cert, key } = makeCertificate('server', makeAuthority('authority'), 'localhost');
/** It resolves to 127.0.0.1, but fencepost takes it for the name of another host. */
const otherHost = '127.1';
const clearPasswordRequest = Buffer.of(0x52, 0, 0, 0, 8, 0, 0, 0, 3);

const receive = async (socket: Socket) =>
  readBytes(socket, (await readBytes(socket, 4)).readUInt32BE() - 4);

/** @returns the password, and how it was sent */
async function logIn(plain: Socket, offersTls: boolean): Promise<string> {
  const wantsTls = (await receive(plain)).length === 4;
  if (wantsTls) plain.write(offersTls ? 'S' : 'N');
  const usesTls = wantsTls && offersTls;
  const socket = usesTls
    ? ignoreErrors(new TLSSocket(plain, { isServer: true, cert, key }))
    : plain;
  if (wantsTls) await receive(socket);
  socket.write(clearPasswordRequest);
  await readBytes(socket, 1);
  const password = (await receive(socket)).subarray(0, -1).toString();
  socket.end();
  return `${password} ${usesTls ? 'over TLS' : 'in clear'}`;
}

async function inspect(url: string) {
  const backend = await openSql(url);
  await backend.probe(forever).finally(() => backend.close());
}

const clients = {
  'the inspector': inspect,
  'a test': (url: string) => openPostgresDatabase(url, 'user'),
  'a resource': (url: string) => new PostgresConnection({ connectionString: url }).connect(),
};

async function passwordsFrom(
  client: (url: string) => Promise<unknown>,
  to: string,
  offersTls = false,
) {
  const logins: Promise<string | string[]>[] = [];
  const server = await listenOnLoopback(
    createServer((socket) => logins.push(logIn(ignoreErrors(socket), offersTls).catch(() => []))),
  );
  onTestFinished(() => server.close());
  const url = `postgres://me:token@${to.replace('PORT', String(server.endpoint.port))}`;
  await expect(client(url)).rejects.toThrow();
  return (await Promise.all(logins)).flat();
}

describe.each(Object.entries(clients))('%s', (_, client) => {
  test.each([
    [`${otherHost}:PORT/app`, []],
    [`${otherHost}:PORT/app?sslmode=disable`, ['token in clear']],
    ['127.0.0.1:PORT/app', ['token in clear']],
  ])('gives a server without TLS at %s the passwords %j', async (to, expected) => {
    expect(await passwordsFrom(client, to)).toEqual(expected);
  });
});

test.each(['the inspector', 'a test'] as const)(
  '%s uses TLS for the password if it can',
  async (name) => {
    const passwords = await passwordsFrom(clients[name], `${otherHost}:PORT/app`, true);
    expect(passwords).toEqual(['token over TLS']);
  },
);
