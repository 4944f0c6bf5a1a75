import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { checkers } from '../../../../src/scenario-run/invariants/registry.ts';
import { parseScenario } from '../../../../src/scenario-run/file/schema.ts';
import { InputFileError } from '../../../../src/base/domain/errors.ts';
import type { Scenario } from '../../../../src/chaos/model/scenario.ts';
import { catalog } from '../../../helpers/chaos.ts';

const known = Object.fromEntries(checkers.map(({ name, levels }) => [name, levels ?? []]));
const classic = readFileSync(
  new URL('../../../../scenarios/paused-holder-resumes.yaml', import.meta.url),
  'utf8',
);

const small = `name: small
title: A small one
version: 1
protocol: fenced
lock: { name: l, lease: 2s }
resource: { kind: orders }
workers: [A, B]
steps:
  - A: acquire
  - pause: A
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
invariants:
  - fence-strictly-grows
`;

function parse(text: string): Scenario {
  return parseScenario(text, 's.yaml', known, catalog);
}

/** Returns the message and hint of the parse error. */
function refusal(text: string): { readonly message: string; readonly hint: string | undefined } {
  try {
    parse(text);
  } catch (error) {
    if (error instanceof InputFileError) return { message: error.message, hint: error.hint };
    throw error;
  }
  throw new Error('the scenario was accepted');
}

describe('a scenario file', () => {
  test('yields steps in order, with IDs and line numbers', () => {
    const { steps } = parse(classic);
    expect(steps.slice(0, 4).map(({ id }) => id)).toEqual([
      'A-acquire',
      'A-close-order',
      'A-pause',
      'wait-absent',
    ]);
    const line = classic.split('\n').findIndex((text) => text.includes('pause: A')) + 1;
    expect(steps[2]).toMatchObject({ kind: 'fault', fault: 'pause', worker: 'A', line });
    expect(steps[3]).toMatchObject({ cause: 'expired', within: { leaseFactor: 2, addMs: 0 } });
  });

  test("accepts a custom worker that runs in the file's folder", () => {
    const text = `${small}worker: { command: [python3, my_worker.py] }\n`;
    const { worker } = parseScenario(text, 'mine/s.yaml', known, catalog);
    expect(worker).toEqual({ command: ['python3', 'my_worker.py'], folder: 'mine' });
  });

  test('keeps levels, bounds and options of its invariants', () => {
    const { invariants } = parse(classic);
    expect(invariants).toContainEqual({
      name: 'takeover',
      within: { leaseFactor: 1, addMs: 2000 },
      options: { from: 'pause' },
    });
    expect(invariants).toContainEqual({ name: 'mutual-exclusion', level: 'service', options: {} });
  });

  test('accepts an invariant in the name:level form used by reports', () => {
    const short = classic.replace(/mutual-exclusion: service/, 'mutual-exclusion:service');
    expect(short).not.toBe(classic);
    expect(parse(short).invariants).toEqual(parse(classic).invariants);
  });
});

describe('scenario validation', () => {
  test.each([
    {
      what: 'an unknown key, naming the nearest known one',
      text: small.replace('protocol:', 'protocl:'),
      says: 's.yaml:4:1: unknown key "protocl" (did you mean "protocol"?)',
    },
    {
      what: 'a lease without a unit',
      text: small.replace('lease: 2s', 'lease: 3'),
      says: 's.yaml:5:25: duration "3" has no unit',
    },
    {
      what: 'a lease that no timer can wait for',
      text: small.replace('lease: 2s', 'lease: 25d'),
      says: 's.yaml:5:25: duration "25d" is too long',
    },
    {
      what: 'a span without a unit',
      text: small.replace('2x lease', '2'),
      says: 's.yaml:11:35: "2" has no unit',
    },
    {
      what: 'a step of a worker that there is not',
      text: small.replace('- B: acquire', '- C: acquire'),
      says: 's.yaml:12:5: unknown worker or fault "C"',
    },
    {
      what: 'a fault on a worker that there is not',
      text: small.replace('pause: A', 'pause: Z'),
      says: 's.yaml:10:12: there is no worker "Z"',
    },
    {
      what: 'an unknown operation, naming the nearest',
      text: small.replace('- A: acquire', '- A: aquire'),
      says: 's.yaml:9:8: unknown worker action "aquire"',
    },
    {
      what: 'an unknown invariant, naming the nearest',
      text: small.replace('fence-strictly-grows', 'fence-strictly-grow'),
      says: 's.yaml:14:5: unknown invariant "fence-strictly-grow"',
    },
    {
      what: 'an invariant without the level it needs',
      text: small.replace('fence-strictly-grows', 'mutual-exclusion'),
      says: 's.yaml:14:5: invariant "mutual-exclusion" needs one of these levels',
    },
    {
      what: 'a duplicate key',
      text: small.replace('version: 1', 'version: 1\nversion: 1'),
      says: 's.yaml:4:1: duplicate key',
    },
    {
      what: 'a word that YAML 1.1 reads as a boolean',
      text: small.replace('title: A small one', 'title: yes'),
      says: 's.yaml:2:8: "yes" is ambiguous in YAML',
    },
    {
      what: 'a number that YAML 1.1 reads in base 8',
      text: small.replace('version: 1', 'version: 01'),
      says: 's.yaml:3:10: "01" is ambiguous in YAML',
    },
    {
      what: 'an alias',
      text: small.replace('[A, B]', '[&a A, *a]'),
      says: 's.yaml:7:14: anchors and tags are not allowed',
    },
    {
      what: 'an operation of a paused worker',
      text: small.replace('- B: acquire', '- A: release'),
      says: 's.yaml:12:5: worker A cannot act: the fault "pause" from step A-pause',
    },
    {
      what: 'a resume of a worker that is not paused',
      text: small.replace('- B: acquire', '- resume: B'),
      says: 's.yaml:12:5: cannot resume worker B: it is not paused',
    },
    {
      what: 'go without a park',
      text: small.replace('- B: acquire', '- B: go'),
      says: 's.yaml:12:5: worker B is not waiting at a `park` point',
    },
    {
      what: 'an end of a fault that no step began',
      text: small.replace('- B: acquire', '- end: nothing'),
      says: 's.yaml:12:5: no step with the ID "nothing"',
    },
    {
      what: 'a control that expects no violation',
      text: `${small}controls:\n  - mutate: resource-accepts-any\n    expect: { fence-strictly-grows: held }\n`,
      says: 's.yaml:17:13: the control run "resource-accepts-any" repeats the scenario without one protection, so its `expect` must list an invariant as violated',
    },
    {
      what: 'an expectation of an invariant that is not checked',
      text: `${small}expect: { progress: violated }\n`,
      says: 's.yaml:15:11: this scenario does not check "progress"',
    },
    {
      what: 'an expected violation without a reason',
      text: `${small}expect: { fence-strictly-grows: violated }\n`,
      says: 's.yaml:15:33: "fence-strictly-grows" is expected to be violated, but no reason is given',
    },
    { what: 'an empty file', text: '', says: 's.yaml:1:1: ' },
    { what: 'a file that is not YAML', text: 'a: [', says: 's.yaml:1:' },
  ])('reports the position of $what', ({ text, says }) => {
    const { message, hint } = refusal(text);
    expect(`${message}${hint === undefined ? '' : ` (${hint})`}`).toContain(says);
  });

  test('reports all errors together, one per line', () => {
    const broken = small.replace('- A: acquire', '- A: aquire').replace('pause: A', 'pause: Z');
    const { message, hint } = refusal(broken);
    expect(message.split('\n')).toHaveLength(2);
    expect(hint).toBe('2 errors; nothing was run');
  });

  test('rejects an oversized file and too many steps', () => {
    expect(refusal(`# ${'x'.repeat(300_000)}\n${small}`).message).toContain('larger than 256 KiB');
    const many = small.replace('  - pause: A\n', '  - A: renew\n'.repeat(300));
    expect(refusal(many).message).toContain('s.yaml:9:3');
  });

  test('converts each policy key to an invariant with its value', () => {
    const policy = 'policy: { onBusy: skip, wait: 2x lease, callerDeadline: 3s, workP99: 200ms }';
    expect(parse(`${small}${policy}\n`).invariants.slice(1)).toEqual([
      { name: 'policy', level: 'onBusy', options: { value: 'skip' } },
      { name: 'policy', level: 'wait', within: { leaseFactor: 2, addMs: 0 }, options: {} },
      {
        name: 'policy',
        level: 'callerDeadline',
        within: { leaseFactor: 0, addMs: 3000 },
        options: { workMs: 200, onBusy: 'skip' },
      },
      { name: 'policy', level: 'workP99', within: { leaseFactor: 0, addMs: 200 }, options: {} },
    ]);
    expect(refusal(`${small}policy: { onBusy: wait }\n`).message).toContain('"wait"');
    expect(refusal(`${small}  - policy: wait\n`).message).toContain('unknown invariant');
  });

  test('allows `lock` only on acquire and release, and `wait` only on acquire', () => {
    const step = (text: string) => small.replace('  - B: acquire\n', `  - B: ${text}\n`);
    expect(parse(step('{ do: acquire, lock: stock/s-1 }')).steps.at(-1)).toMatchObject({
      kind: 'acquire',
      lock: 'stock/s-1',
    });
    for (const text of ['{ do: renew, lock: l-2 }', '{ write: note, lock: l-2 }']) {
      expect(refusal(step(text)).message).toContain(
        '`lock` is allowed only with acquire and release',
      );
    }
    expect(refusal(step('{ write: note, wait: 1s }')).message).toContain(
      '`wait` is allowed only with acquire',
    );
  });
});

test.each(['false', 'no', 'none', 'Off', 'never'])('renew: %s is the same as off', (word) => {
  const lock = (renew: string) =>
    parse(small.replace('lease: 2s', `lease: 2s, renew: ${renew}`)).lock;
  expect(lock(word)).toEqual(lock('off'));
});

test.each([
  ['true', '"renew" must be "off" or a duration such as 30s, but is true'],
  ['5', 'duration "5" has no unit'],
])('renew: %s is rejected with an explanation', (word, message) => {
  expect(refusal(small.replace('lease: 2s', `lease: 2s, renew: ${word}`)).message).toContain(
    message,
  );
});
