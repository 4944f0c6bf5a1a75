import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { createTransport } from 'nodemailer';
import { expect, it, vi } from 'vitest';
import { deferred } from '../../../../src/base/domain/deferred.ts';
import type { Endpoint } from '../../../../src/base/domain/target.ts';
import { startSmtpStub } from '../../../../src/chaos/proxy/smtp-stub.ts';
import type { RequestValve } from '../../../../src/chaos/proxy/wire.ts';
import { gated } from '../../../contract/chaos/proxy/fake-valve.ts';

const text = `Grüße! ${'Your receipt is ready. '.repeat(5)}\nhttps://example.com/?token=5f3a9c`;
const mail = {
  from: 'shop@example.com',
  to: ['bert@example.com', 'anna@example.com'],
  subject: 'Für dich',
  text,
  html: '<p>Grüße</p>',
};
const send = (endpoint: Endpoint, changes = {}, options = {}) =>
  createTransport({ ...endpoint, name: 'localhost', ...options }).sendMail({ ...mail, ...changes });
const stubWith = (changes: (valve: RequestValve) => Partial<RequestValve>) =>
  gated((valve) => startSmtpStub({ ...valve, ...changes(valve) }));

it('describes a message by its envelope and decoded content alone', async () => {
  const { valve, endpoint } = await gated(startSmtpStub);
  await send(endpoint, { textEncoding: 'quoted-printable' });
  await send(endpoint, { textEncoding: 'base64', date: new Date(0), to: mail.to.toReversed() });
  const [first, second] = valve.exchanges.map(({ request }) => request);
  expect(first).toMatchObject({ text: 'SMTP message', effect: 'write' });
  expect(JSON.parse(first?.http?.body ?? '')).toEqual({
    ...mail,
    to: 'anna@example.com, bert@example.com',
    attachments: '',
  });
  expect(second?.http?.headers['message-id']).not.toBe(first?.http?.headers['message-id']);
  expect(second?.http?.digest).toBe(first?.http?.digest);
});

it('tells different messages apart', async () => {
  const { valve, endpoint } = await gated(startSmtpStub);
  const versions = [
    {},
    { from: 'other@example.com' },
    { bcc: 'carl@example.com' },
    { subject: 'Other' },
    { html: 'other' },
    ...['a', 'b'].flatMap((end) => [
      { text: 'long '.repeat(15_000) + end },
      { attachments: [{ filename: 'receipt.pdf', content: end }] },
    ]),
  ];
  await Promise.all(versions.map((changes) => send(endpoint, changes)));
  const digests = valve.exchanges.map(({ request }) => request.http?.digest);
  expect(new Set(digests).size).toBe(versions.length);
});

it.each(['PLAIN', 'LOGIN', 'CRAM-MD5'])('accepts any login with %s', async (authMethod) => {
  const { endpoint } = await gated(startSmtpStub);
  const auth = { user: 'shop', pass: 'any' };
  const { accepted } = await send(endpoint, {}, { auth, authMethod, forceAuth: true });
  expect(accepted).toEqual(mail.to);
});

it('offers no STARTTLS, and reports a client that begins with TLS', async () => {
  const { valve, endpoint } = await gated(startSmtpStub);
  await expect(send(endpoint, {}, { requireTLS: true })).rejects.toMatchObject({ code: 'ETLS' });
  expect(valve.problems).toEqual([]);
  await expect(send(endpoint, {}, { secure: true })).rejects.toMatchObject({ code: 'ESOCKET' });
  await expect.poll(() => valve.problems).toHaveLength(1);
});

it('greets once, and without a timer', async () => {
  const { endpoint } = await gated(startSmtpStub);
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  try {
    const socket = connect(endpoint).setEncoding('utf8');
    expect(await once(socket, 'data')).toEqual([expect.stringMatching(/^220 /)]);
    vi.advanceTimersByTime(1000);
    socket.write('QUIT\r\n');
    expect((await socket.toArray()).join('')).toMatch(/^221 .*\r\n$/);
  } finally {
    vi.useRealTimers();
  }
});

it('fails one message with a temporary error', async () => {
  const { valve, endpoint } = await gated(startSmtpStub);
  valve.failNext('SMTP');
  await expect(send(endpoint)).rejects.toMatchObject({ responseCode: 451 });
  await send(endpoint);
  expect(valve.exchanges.map(({ reply }) => reply?.status)).toEqual(['rejected', 'accepted']);
});

it('closes the connection in place of a lost reply', async () => {
  const onClosed = vi.fn<() => void>();
  const { endpoint } = await stubWith(() => ({
    admit: () => Promise.resolve(() => Promise.resolve({ onClosed })),
  }));
  await expect(send(endpoint)).rejects.toMatchObject({ code: 'ECONNECTION' });
  expect(onClosed).toHaveBeenCalledOnce();
});

it('accepts a held message after its client is gone, but none that was cut off', async () => {
  const [arrived, released] = [deferred<undefined>(), deferred<undefined>()];
  const clients: Socket[] = [];
  const { valve, endpoint } = await stubWith((inner) => ({
    connected: (socket) => clients.push(socket),
    async admit(request) {
      arrived.resolve(undefined);
      await released.promise;
      return inner.admit(request);
    },
  }));
  const begin = async () => {
    const socket = connect(endpoint);
    for (const line of ['HELO a', 'MAIL FROM:<>', 'RCPT TO:<anna@localhost>', 'DATA']) {
      await once(socket, 'data');
      socket.write(`${line}\r\n`);
    }
    await once(socket, 'data');
    return socket;
  };
  (await begin()).end('Subject: cut\r\n\r\nhalf');
  (await begin()).end('Subject: whole\r\n\r\nall\r\n.\r\n');
  await arrived.promise;
  await expect.poll(() => clients.map(({ destroyed }) => destroyed)).toEqual([true, true]);
  expect(valve.exchanges).toEqual([]);
  released.resolve(undefined);
  await expect
    .poll(() => valve.exchanges.map(({ request }) => request.http?.headers['subject']))
    .toEqual(['whole']);
});
