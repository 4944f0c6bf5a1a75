/**
 * Tests parsing of worker output. Errors must be specific enough for the worker's author to fix.
 */
import { describe, expect, test } from 'vitest';
import {
  readMessage,
  workerJsonSchema,
} from '../../../../src/scenario-run/workers/worker-lines.ts';

describe('readMessage', () => {
  test('parses a valid line', () => {
    const pong = { type: 'pong', nonce: 1, atNs: '12' };
    expect(readMessage(JSON.stringify(pong))).toEqual(pong);
  });

  test.each([
    ['hello', 'a line is not JSON: ⟦hello⟧'],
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
  ])('rejects %s with a specific error', (line, words) => {
    expect(readMessage(line)).toBe(words);
  });

  test('escapes control characters in errors', () => {
    expect(readMessage('\u001b[2J')).toBe('a line is not JSON: ⟦\\x1b[2J⟧');
    expect(readMessage('{"type":"\\u001b[2J"}')).not.toContain('\u001b');
  });

  test('the schema covers worker and resource messages in both directions', () => {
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
