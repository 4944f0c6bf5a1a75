/** Lines of workers of any making: each fault is named, so that its writer can mend it. */
import { describe, expect, test } from 'vitest';
import { readMessage, workerJsonSchema } from '../../../../src/chaos/workers/worker-lines.ts';

describe('a line of a worker', () => {
  test('that fits is the message', () => {
    const pong = { type: 'pong', nonce: 1, atNs: '12' };
    expect(readMessage(JSON.stringify(pong))).toEqual(pong);
  });

  test.each([
    ['hello', 'a line is not JSON: "hello"'],
    ['{"type":"pong","nonce":1}', 'a message of type "pong": "atNs" is missing'],
    ['{"type":"heartbeat","atNs":"5"}', 'a message of type "heartbeat": "seq" is missing'],
    [
      '{"type":"pong","nonce":"1","atNs":"5"}',
      'a message of type "pong": "nonce" must be a number, but is "1"',
    ],
    ['{"kind":"pong"}', 'a message of type null: "type" is missing'],
    [
      '{"type":"ready","version":1,"workerId":"A","pid":1,"honours":[7]}',
      'a message of type "ready": item 1 of "honours" must be a string, but is 7 (in honours)',
    ],
    ['[]', 'a message of type null: the top level must be a map, but is a list'],
  ])('%s is refused by what is wrong with it', (line, words) => {
    expect(readMessage(line)).toBe(words);
  });

  test('with control characters is told escaped', () => {
    expect(readMessage('\u001b[2J')).toBe('a line is not JSON: "\\x1b[2J"');
    expect(readMessage('{"type":"\\u001b[2J"}')).not.toContain('\u001b');
  });

  test('the schema knows every message, both ways, and those of the resource', () => {
    const schema = JSON.stringify(workerJsonSchema());
    for (const type of [
      'init',
      'op',
      'go',
      'ping',
      'starve',
      'ready',
      'invoked',
      'parked',
      'result',
      'lost',
      'bye',
    ]) {
      expect(schema).toContain(`"const":"${type}"`);
    }
    expect(Object.keys(workerJsonSchema())).toEqual([
      'title',
      'toWorker',
      'fromWorker',
      'toResource',
      'fromResource',
    ]);
  });
});
