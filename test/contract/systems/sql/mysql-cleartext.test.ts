/** IAM and LDAP accounts use the cleartext plugin. No packaged server has one, so this imitates the login. */
import { writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { listenOnLoopback } from '../../../../src/chaos/proxy/listen.ts';
import { ignoreErrors, readBytes } from '../../../../src/chaos/proxy/relay.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';
import { makeAuthority, makeCertificate } from '../../../helpers/certificates.ts';
import { forever } from '../../locks/backend/subject.ts';
import { openSql } from './database.ts';

const authority = makeAuthority('authority');
const { cert, key } = makeCertificate('server', authority, 'localhost');
const greeting = `\x0a8.4.0\0\x01\0\0\0${'a'.repeat(8)}\0\xff\xff\x21\x02\0\x0f\0\x15${'\0'.repeat(10)}${'a'.repeat(12)}\0mysql_native_password\0`;

function send(socket: Socket, sequence: number, payload: string) {
  socket.write(
    Buffer.concat([Buffer.of(payload.length, 0, 0, sequence), Buffer.from(payload, 'latin1')]),
  );
}

const receive = async (socket: Socket) =>
  readBytes(socket, (await readBytes(socket, 4)).readUIntLE(0, 3));

async function logIn(plain: Socket, passwords: string[]) {
  send(plain, 0, greeting);
  const usesTls = (await receive(plain)).length === 32;
  const socket = usesTls
    ? ignoreErrors(new TLSSocket(plain, { isServer: true, cert, key }))
    : plain;
  if (usesTls) await receive(socket);
  send(socket, usesTls ? 3 : 2, '\xfemysql_clear_password\0');
  passwords.push((await receive(socket)).toString());
  send(socket, usesTls ? 5 : 4, '\xff\x15\x04#28000Access denied');
}

test.each([
  ['sslmode=verify-full&sslrootcert=CA_FILE', ['token\0']],
  ['sslmode=require', []],
  ['sslmode=disable&allowCleartextPasswords=true', []],
])('with %s, the server receives %j', async (options, expected) => {
  const passwords: string[] = [];
  const server = await listenOnLoopback(
    createServer((socket) => void logIn(ignoreErrors(socket), passwords).catch(() => undefined)),
  );
  const caFile = join(scratchFolder(), 'ca.pem');
  writeFileSync(caFile, authority.cert);
  const backend = await openSql(
    `mysql://me:token@127.0.0.1:${server.endpoint.port}/app?${options.replace('CA_FILE', caFile)}`,
  );
  onTestFinished(async () => {
    await backend.close();
    await server.close();
  });
  await expect(backend.probe(forever)).rejects.toMatchObject({ code: 'target-refused' });
  expect(passwords).toEqual(expected);
});
