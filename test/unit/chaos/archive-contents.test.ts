import { crc32, deflateRawSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { archiveContents } from '../../../src/chaos/store/archive-contents.ts';

function zip(entries: Record<string, string | Buffer>, time: number): Buffer {
  const [bodies, directory] = [[] as Buffer[], [] as Buffer[]];
  for (const [name, content] of Object.entries(entries)) {
    const data = deflateRawSync(content);
    const [local, entry] = [Buffer.alloc(30), Buffer.alloc(46)];
    local.writeUInt32LE(0x04034b50, 0);
    local.writeUInt16LE(8, 8);
    local.writeUInt32LE(time, 10);
    local.writeUInt32LE(crc32(content), 14);
    local.writeUInt32LE(data.length, 18);
    local.writeUInt32LE(content.length, 22);
    local.writeUInt16LE(name.length, 26);
    entry.writeUInt32LE(0x02014b50, 0);
    local.copy(entry, 6, 4);
    entry.writeUInt32LE(Buffer.concat(bodies).length, 42);
    bodies.push(local, Buffer.from(name), data);
    directory.push(entry, Buffer.from(name));
  }
  const end = Buffer.alloc(22);
  end.writeUInt32LE(0x06054b50, 0);
  for (const at of [8, 10]) end.writeUInt16LE(Object.keys(entries).length, at);
  end.writeUInt32LE(Buffer.concat(directory).length, 12);
  end.writeUInt32LE(Buffer.concat(bodies).length, 16);
  return Buffer.concat([...bodies, ...directory, end]);
}

function build(time: number, { main = 'old', library = 'old', script = '' } = {}): Buffer {
  const entries = Object.entries({
    'Pay.class': main,
    'META-INF/maven/pay/pom.properties': `#${time}`,
    'BOOT-INF/lib/key.jar': zip({ 'Key.class': library }, time),
  });
  const jar = zip(Object.fromEntries(time % 2 === 0 ? entries : entries.toReversed()), time);
  return Buffer.concat([Buffer.from(script), jar]);
}

const contents = (bytes: Buffer) => archiveContents('pay.jar', bytes);

test.each(['', '#!/bin/sh\n'])('two builds of the same code are equal (script: %j)', (script) => {
  expect(build(1, { script })).not.toEqual(build(2, { script }));
  expect(contents(build(1, { script }))).toEqual(contents(build(2, { script })));
});

test.each(['main', 'library', 'script'])('a change to the %s counts', (part) => {
  expect(contents(build(1, { [part]: 'new' }))).not.toEqual(contents(build(1)));
});

test('a truncated archive is not equal to the whole', () => {
  const whole = build(1);
  fc.assert(
    fc.property(fc.nat(whole.length - 23), (length) => {
      expect(contents(whole.subarray(0, length))).not.toEqual(contents(whole));
    }),
  );
});
