import { expect, it } from 'vitest';
import { parseAppFile } from '../../../src/app-test/file/read.ts';
import { ignoreMatcher } from '../../../src/app-test/verdict/tables.ts';
import { mailText } from '../../../src/chaos/model/mail-text.ts';
import { appSystems } from '../../../src/systems/registry.ts';

const systems = await appSystems();
const valid = `version: 1
name: orders
app:
  command: job \${mq.hosts} \${mq.port.admin} \${mail.url}
dependencies:
  mail: { type: smtp }
  hook: { type: http }
  mq: { type: process, command: "mq \${mq.dir}", env: { ADMIN: "\${mq.port.admin}" } }
invariants:
  - at-most-once: { name: one-mail, on: mail }
`;
const read = (text: string) => parseAppFile(text, 'app.yaml', { env: {}, systems });

it('accepts an SMTP stub and a process with a further port', () => {
  expect(Object.keys(read(valid).dependencies)).toEqual(['mail', 'hook', 'mq']);
});

it('ignores one field of a message', () => {
  const isIgnored = ignoreMatcher(['message.body.html']);
  expect(['html', 'text'].map((field) => isIgnored('mail', `${mailText}.body.${field}`))).toEqual([
    true,
    false,
  ]);
});

it.each([
  ['mq.hosts', 'mq.url', 4],
  ['mq.port.admin', 'mq.port.amdin', 4],
  ['mail.url', 'mail.dir', 4],
  ['smtp', 'smtp, url: "smtp://localhost"', 6],
  ['smtp', 'smtp, respond: {}', 6],
  ['http', 'http, reset: clear', 7],
  ['process,', 'process, url: "http://localhost",', 8],
  ['command: "mq ${mq.dir}",', '', 8],
  ['mq.dir', 'dir', 8],
  ['on: mail', 'on: mail, request: POST /send', 10],
  ['on: mail', 'on: hook', 10],
  ['on: mail', 'on: mq', 10],
])('locates the error when %s becomes %s', (from, to, line) => {
  expect(() => read(valid.replace(from, to))).toThrow(
    expect.objectContaining({
      code: 'bad-app-file',
      position: expect.objectContaining({ line }) as object,
    }),
  );
});
