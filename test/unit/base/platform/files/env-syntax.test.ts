import { parse } from 'dotenv';
import { expect, it } from 'vitest';
import { dotenvReadings, parseEnvFile } from '../../../../../src/base/platform/files/env-syntax.ts';
import { serverAddresses } from '../../../../../src/base/domain/server-addresses.ts';

const start = 'HOST=h\nEMPTY=\nBASE=http://${HOST}\n';

it.each([
  ['A=${BASE}/v1', 'http://h/v1'],
  ['A=$HOST.$OUT$UNSET', 'h.outer'],
  ['OUT=own\nA=$OUT', 'outer'],
  ['A=1\nA=${A}2', '12'],
  ['A=${LATER}\nLATER=1', ''],
  ['A=$constructor', ''],
  ["A='pa${ss}word $$ \\n # it\\'s'", "pa${ss}word $$ \\n # it's"],
  ['A="$HOST\\n\\t\\"\\\\\\$HOST \\d" # note', 'h\n\t"\\$HOST \\d'],
  ['A="one\r\nB=two"\r\n', 'one\nB=two'],
  ['A=$$HOST $1 5$', '$HOST $1 5$'],
  ['A=${EMPTY:-a},${EMPTY-b},${UNSET-c},${HOST:-d}', 'a,,c,h'],
  ['A=${EMPTY:+a},${EMPTY+b},${UNSET+c},${HOST:+d}', ',b,,d'],
  ['A=${UNSET:-${EMPTY:-$HOST}}/${HOST:-${UNSET:?}}', 'h/h'],
  ['A=${UNSET:-{"a":1}}', '{"a":1}'],
  ['A=${HOST:?}${EMPTY?}', 'h'],
  ['  export A = a#b c # note', 'a#b c'],
  ['A: a\\n', 'a\\n'],
  ['# A=1', undefined],
  ['A= # note', ''],
  ['source other\nA=${a.b} ${HOST:-', '${a.b} ${HOST:-'],
  ['A=`a "b"`', 'a "b"'],
])('reads %j', (text, value) => {
  const report = () => expect.fail('no problem was expected');
  expect(parseEnvFile(start + text, { OUT: 'outer' }, { report })['A']).toBe(value);
});

it('prefers its own lines to earlier files', () => {
  const earlier = { A: 'old', B: 'b' };
  expect(parseEnvFile('A=new\nC=$A$B', {}, { earlier })).toEqual({ A: 'new', C: 'newb' });
});

it.each([
  ['A="a\nb"\nB=private${EMPTY:?private}', 6],
  [`A=private\n${'A=$A$A\n'.repeat(20)}`, 19],
])('reports the line of a value that cannot be expanded, without the value', (text, line) => {
  const problems: unknown[] = [];
  parseEnvFile(start + text, {}, { report: (...problem) => problems.push(problem) });
  expect(problems).toEqual([[line, expect.not.stringContaining('private')]]);
});

it('finds the values that dotenv finds', () => {
  const text =
    'source other\r\nexport A = a#note\r\nB: b\rC=\n# D=d\nE="one\ntwo" # note\nF=\'f#\'\nG=`g`\nA.B=1';
  expect(dotenvReadings(text, {})[0]).toEqual(parse(text));
});

it('expands single quotes and later variables, as a program may', () => {
  expect(dotenvReadings("A='redis://${HOST}'\nHOST=h", {})[0]?.['A']).toBe('redis://h');
});

it.each(['redis', 'amqp'])('finds a server in either reading of "#" in a %s URL', (scheme) => {
  const readings = dotenvReadings(`URL=${scheme}://app:pass#1@far:7001 # note`, {});
  expect(readings).toEqual([
    { URL: `${scheme}://app:pass` },
    { URL: `${scheme}://app:pass#1@far:7001` },
  ]);
  expect(readings.flatMap(serverAddresses)).toMatchObject([
    { endpoint: { host: 'far', port: 7001 } },
  ]);
});
