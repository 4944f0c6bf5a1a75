import { describe, expect, test } from 'vitest';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { blocks, type Guard } from '../../../../src/on-call/release/guard.ts';
import { judgeGuards, overridable } from '../../../../src/on-call/release/guards/all.ts';
import { watchingHelps } from '../../../../src/on-call/release/guards/owner.ts';
import { evidence, guardInput, owner, sample, type InputChange } from './guard-input.ts';
import { withPreflight } from '../../../../src/on-call/release/preflight.ts';
import { codesIn, rowsOf } from '../../../helpers/documents.ts';

const no = { can: false, reason: 'not here', remedy: 'ask' } as const;
const holder = { owner, place: unknown('a random token'), holds: 1 };

function judged(change: InputChange, name: string): Pick<Guard, 'level' | 'state'> {
  const guard = judgeGuards(guardInput(change)).find((one) => one.name === name);
  if (guard === undefined) throw new Error(`there is no guard ${name}`);
  return { level: guard.level, state: guard.state };
}

const fenceFloor = stringToText('fences/eod');

/** Returns a change that requests a fence floor at `key` on the target. */
function floorAt(key: string): InputChange {
  const record = stringToText(key);
  return {
    request: { fenceFloor: record },
    preview: { fenceFloor: { can: true, record, atLeast: 8n } },
  };
}

/** Request fields for an interactive release in a production context. */
const production = { production: 'prod-redis', interactive: true };
const refusals: readonly (readonly [string, Guard['level'], Guard['state'], InputChange])[] = [
  ['right-cluster', 'soft', 'unknown', { probe: { clusterId: unknown('INFO was refused') } }],
  ['writable-side', 'hard', 'refused', { probe: { writable: no } }],
  [
    'row-state',
    'soft',
    'refused',
    {
      preview: {
        row: {
          before: [],
          after: [],
          problem: 'in progress',
          needsValues: false,
          offered: { set: [], deletes: false },
        },
      },
    },
  ],
  [
    'writable-side',
    'hard',
    'refused',
    {
      detail: {
        server: {
          endpoint: 'b:1',
          role: known('replica'),
          replicaOf: {
            primary: 'a:1',
            link: 'up',
            lastHeardS: known(0),
            lagBytes: known(0),
          },
        },
      },
    },
  ],
  [
    'writable-side',
    'soft',
    'unknown',
    { probe: { server: { endpoint: 'a:1', role: unknown('refused') } } },
  ],
  ['cluster-healthy', 'soft', 'refused', { probe: { healthy: known(no) } }],
  ['cluster-healthy', 'soft', 'unknown', { probe: { healthy: unknown('INFO was refused') } }],
  [
    'account-may-release',
    'hard',
    'refused',
    { probe: { capabilities: { ...guardInput().probe.capabilities, release: no } } },
  ],
  [
    'account-may-release',
    'hard',
    'refused',
    {
      request: { holdMs: 60_000 },
      probe: { capabilities: { ...guardInput().probe.capabilities, hold: no } },
    },
  ],
  ['format-recognised', 'hard', 'refused', { preview: { possible: no } }],
  [
    'format-recognised',
    'soft',
    'refused',
    { detail: { recognition: { ...guardInput().detail.recognition, confidence: 'low' } } },
  ],
  ['same-grant', 'hard', 'refused', { request: { expect: undefined } }],
  ['same-grant', 'hard', 'refused', { request: { expect: 'r1.00000000' } }],
  ['same-grant', 'hard', 'refused', { detail: { identity: undefined } }],
  [
    'owner-distinct',
    'soft',
    'refused',
    { detail: { notes: [{ code: 'weak-owner', severity: 'warn', text: 'constant' }] } },
  ],
  [
    'expires-soon',
    'soft',
    'refused',
    { detail: { lease: { kind: 'ttl', ttlMs: 10_000, grantedMs: known(30_000) } } },
  ],
  ['expires-soon', 'soft', 'unknown', { detail: { lease: { kind: 'unknown', reason: 'why' } } }],
  ['no-renewal', 'soft', 'refused', { sample: sample({ outcome: 'renewed' }) }],
  ['no-renewal', 'soft', 'unknown', { sample: sample({ windowMs: 19_000 }) }],
  ['no-renewal', 'soft', 'unknown', { sample: sample({ outcome: 'discarded' }) }],
  ['no-renewal', 'soft', 'unknown', { sample: 'none' }],
  [
    'owner-connection',
    'soft',
    'refused',
    { detail: { evidence: [evidence({}), evidence({ points: 'likely-alive' })] } },
  ],
  [
    'owner-connection',
    'soft',
    'unknown',
    { detail: { evidence: [evidence({ points: 'none', finding: unknown('refused') })] } },
  ],
  ['owner-connection', 'soft', 'unknown', { detail: { evidence: [] } }],
  [
    'owner-connection',
    'soft',
    'unknown',
    { detail: { evidence: [evidence({ name: 'idle-time', points: 'likely-dead' })] } },
  ],
  ['blast-radius', 'soft', 'refused', { preview: { alsoFalls: known([stringToText('k')]) } }],
  ['blast-radius', 'soft', 'unknown', { preview: { alsoFalls: unknown('no permission') } }],
  ['session-may-hold-newer-grant', 'soft', 'refused', { request: { endSession: true } }],
  ['single-hold', 'soft', 'refused', { detail: { holders: known([{ ...holder, holds: 2 }]) } }],
  [
    'single-hold',
    'soft',
    'refused',
    { detail: { mode: 'shared', holders: known([holder, holder]) } },
  ],
  ['fence', 'hard', 'refused', { request: { fenceFloor } }],
  ['fence', 'hard', 'refused', { request: { fenceFloor }, preview: { fenceFloor: no } }],
  ['fence', 'hard', 'refused', floorAt('lock:eod')],
  ['fence', 'hard', 'refused', floorAt('lock:eod/floor')],
  ['notify', 'hard', 'refused', { request: { notify: './told' } }],
  [
    'notify',
    'hard',
    'refused',
    { request: { notify: './told' }, detail: { fence: { kind: 'unknown', reason: 'no number' } } },
  ],
  ['no-live-job', 'soft', 'refused', { job: { framework: 'Sidekiq', state: 'scheduled' } }],
  [
    'no-migration',
    'soft',
    'refused',
    { detail: { notes: [{ code: 'schema-changing', severity: 'warn', text: 'session 7' }] } },
  ],
  [
    'no-data-loss',
    'soft',
    'refused',
    { detail: { notes: [{ code: 'backup-blocks', severity: 'warn', text: 'pg_dump' }] } },
  ],
  [
    'no-data-loss',
    'soft',
    'refused',
    { detail: { notes: [{ code: 'waiter-may-lose-data', severity: 'info', text: 'session 8' }] } },
  ],
  ['not-many', 'soft', 'refused', { recentReleases: 5 }],
  ['not-again', 'soft', 'refused', { lastReleaseAgoMs: 599_000 }],
  ['name-confirmed', 'hard', 'refused', { request: { confirm: undefined } }],
  ['name-confirmed', 'hard', 'refused', { request: { confirm: 'lock:eo', interactive: true } }],
  ['same-grant', 'hard', 'refused', { request: { ...production, expect: undefined } }],
  ['reason-given', 'hard', 'refused', { request: { ...production, reason: undefined } }],
  ['reason-given', 'hard', 'refused', { request: { ...production, reason: ' ' } }],
  ['reason-given', 'hard', 'refused', { request: { ...production, reason: '…' } }],
  [
    'side-effects',
    'soft',
    'refused',
    {
      preview: {
        effects: [
          {
            kind: 'cascade',
            object: stringToText('ledger'),
            text: 'deletes 2 rows',
            isReversible: false,
            harm: 'loses-data',
          },
        ],
      },
    },
  ],
  ['audit-record', 'hard', 'refused', { auditProblem: 'EACCES' }],
];

describe('guards', () => {
  test('none blocks a safe release', () => {
    expect(judgeGuards(guardInput()).filter(blocks)).toEqual([]);
  });

  test.each(refusals)('%s blocks with level %s and state %s', (name, level, state, change) => {
    expect(judged(change, name)).toEqual({ level, state });
  });

  test('a release that can only end a session has its guard without --end-session', () => {
    expect(judged({ preview: { endsSession: true } }, 'session-may-hold-newer-grant')).toEqual({
      level: 'soft',
      state: 'refused',
    });
  });

  test('only --end-session needs the permission to end a session', () => {
    const probe = { capabilities: { ...guardInput().probe.capabilities, endSession: no } };
    const stateWith = (endSession: boolean) =>
      judged({ probe, request: { endSession } }, 'account-may-release').state;
    expect([stateWith(false), stateWith(true)]).toEqual(['ok', 'refused']);
  });

  // reference-tables.test.ts compares that table with the code.
  test('every guard that can block has a case in which it does', () => {
    const blocking = rowsOf('docs/reference/releasing.md', 'Guards')
      .filter(([, , how, users]) => how !== 'Never blocks' && users !== '`clean`')
      .flatMap(([name]) => codesIn(name));
    const changes = [
      ...refusals.map(([, , , change]) => change),
      { preview: { endsSession: true } } as const,
    ];
    const refusing = changes.flatMap((change) => judgeGuards(guardInput(change)).filter(blocks));
    expect(new Set(refusing.map(({ name }) => name))).toEqual(new Set(blocking));
  });

  test('each blocking condition triggers exactly one guard', () => {
    for (const [name, , , change] of refusals) {
      const names = judgeGuards(guardInput(change))
        .filter(blocks)
        .map((guard) => guard.name);
      expect(names).toEqual([name]);
    }
  });

  test('the overridable guards are exactly those that can be soft', () => {
    const soft = refusals.filter(([, level]) => level === 'soft').map(([name]) => name);
    const [account] = withPreflight(
      [{ name: 'account-may-release', level: 'hard', state: 'ok', text: '' }],
      { result: 'incomplete', reason: 'PUBLISH is denied' },
    );
    if (account?.level === 'soft') soft.push(account.name);
    expect(new Set(soft)).toEqual(new Set(overridable));
  });

  const unsettled = (change: InputChange) =>
    judgeGuards(guardInput(change))
      .filter((guard) => blocks(guard) && guard.settledBy === undefined)
      .map(({ name }) => name);
  const silence = sample({ neededMs: unknown('no schedule') });

  test.each([5_000, 60_000, 600_000, 86_400_000])(
    'with %i ms left, a silent holder needs the statement and nothing else',
    (ttlMs) => {
      const lease = { kind: 'ttl', ttlMs, grantedMs: known(ttlMs) } as const;
      const change = { detail: { lease, evidence: [] }, sample: silence };
      expect(judged(change, 'no-renewal').state).toBe('unknown');
      expect(unsettled(change)).toEqual([]);
    },
  );

  const renewedAgo = (agoMs: number, intervalMs: number): InputChange => ({
    detail: { evidence: [], seenRenewal: { agoMs, intervalMs } },
    sample: silence,
  });
  const connected = (lapsesAfterMs: number): InputChange => ({
    detail: { evidence: [evidence({ points: 'likely-alive', lapsesAfterMs })] },
  });

  test.each<[string, InputChange, string[]]>([
    ['a renewal', { sample: sample({ outcome: 'renewed' }) }, ['no-renewal']],
    ['a skipped observation', { sample: 'none' }, ['no-renewal']],
    ['an interrupted observation', { sample: sample({ outcome: 'discarded' }) }, ['no-renewal']],
    ['a renewal that show saw', renewedAgo(10_000, 30_000), ['no-renewal']],
    ['a renewal whose successor is overdue', renewedAgo(50_000, 30_000), []],
    ['a renewal of minutes ago', renewedAgo(120_000, 600_000), []],
    ['a connected holder', connected(30_000), ['owner-connection']],
    ['a connected holder that has missed its ping', connected(3000), []],
  ])('after the statement and %s, the guards that block are known', (_, change, names) => {
    expect(unsettled(change)).toEqual(names);
  });

  test('expires-soon passes for a renewed lease with little time left', () => {
    const lease = { kind: 'ttl', ttlMs: 5_000, grantedMs: known(30_000) } as const;
    const change = { detail: { lease }, sample: sample({ outcome: 'renewed' }) };
    expect(judged(change, 'expires-soon').state).toBe('ok');
  });

  test('expires-soon uses a per-holder lease', () => {
    const lease = { kind: 'ttl', ttlMs: 9_000, grantedMs: known(30_000) } as const;
    const change = { detail: { holders: known([{ ...holder, lease }]) } };
    expect(judged(change, 'expires-soon')).toEqual({ level: 'soft', state: 'refused' });
  });

  test('no-renewal only warns for a lock without a lease', () => {
    const change = { sample: sample({ outcome: 'not-applicable' }) };
    expect(judged(change, 'no-renewal')).toEqual({ level: 'soft', state: 'warn' });
  });

  test('a fence floor outside the lock is allowed and its value is reported', () => {
    const guards = judgeGuards(guardInput(floorAt('fences/eod')));
    expect(guards.filter(blocks)).toEqual([]);
    const told = guards.find((guard) => guard.name === 'fence');
    expect(told?.text).toContain('the minimum fencing token in fences/eod will be 8 or more');
  });

  test('a lock without a fence only causes a warning', () => {
    expect(judged({}, 'fence')).toEqual({ level: 'soft', state: 'warn' });
  });

  test('a non-interactive plan requires --expect but no confirmation', () => {
    const plan = { execute: false, confirm: undefined };
    expect(judged({ request: plan }, 'name-confirmed').state).toBe('warn');
    expect(judged({ request: { ...plan, expect: undefined } }, 'same-grant').state).toBe('refused');
  });

  test('production requires only the grant, a reason and the lock name', () => {
    const request = { ...production, reason: 'INC-4711' };
    expect(judgeGuards(guardInput({ request })).filter(blocks)).toEqual([]);
  });

  test('an interactive release requires neither --expect nor --confirm', () => {
    const request = { interactive: true, expect: undefined, confirm: undefined };
    expect(judgeGuards(guardInput({ request })).filter(blocks)).toEqual([]);
  });
});

describe('watchingHelps', () => {
  const noRenewal = ['no-renewal', 'the pod is gone'] as const;
  const expiresSoon = ['expires-soon', 'it cannot wait'] as const;
  const cases: readonly (readonly [
    string,
    number,
    readonly (readonly [string, string])[],
    boolean,
  ])[] = [
    ['nothing is overridden', 600_000, [], true],
    ['the guard that judges it is overridden', 600_000, [noRenewal], false],
    ['a renewal would show that it does not end soon', 9_000, [noRenewal], true],
    ['that is overridden, too', 9_000, [noRenewal, expiresSoon], false],
  ];

  test.each(cases)('%s, with %d ms left', (_, ttlMs, overrides, helps) => {
    const lease = { kind: 'ttl', ttlMs, grantedMs: known(600_000) } as const;
    const { detail, soonMs } = guardInput({ detail: { lease } });
    expect(watchingHelps({ detail, soonMs }, new Map(overrides))).toBe(helps);
  });
});

describe('informational guards', () => {
  /** The waiter that would acquire the lock next. */
  const next = { owner: stringToText('pod-2'), position: 1 };
  const cases: readonly (readonly [string, Guard['state'], RegExp, InputChange])[] = [
    ['stuck-work', 'unknown', /making progress/, { request: { reason: undefined } }],
    ['stuck-work', 'ok', /reason given: it hangs/, { request: { reason: 'it hangs' } }],
    ['next-in-line', 'ok', /no known waiters/, { preview: { next: known('nobody') } }],
    ['next-in-line', 'unknown', /no queue here/, { preview: { next: unknown('no queue here') } }],
    ['next-in-line', 'warn', /^pod-2 acquires the lock next/, { preview: { next: known(next) } }],
    ['next-in-line', 'ok', /--hold keeps the waiters blocked/, { request: { holdMs: 60_000 } }],
    [
      'owner-asked',
      'warn',
      /does not notify or stop the holder/,
      { request: { endSession: false } },
    ],
    ['owner-asked', 'ok', /session has ended/, { request: { endSession: true } }],
    ['clock', 'ok', /no check depends on/, { probe: { clockOffsetMs: known(1999) } }],
    ['clock', 'warn', /behind the server's/, { probe: { clockOffsetMs: known(2000) } }],
    ['clock', 'warn', /ahead of the server's/, { probe: { clockOffsetMs: known(-2000) } }],
  ];

  test.each(cases)('%s is %s: %s', (name, state, text, change) => {
    const guard = judgeGuards(guardInput(change)).find((one) => one.name === name);
    expect(guard).toMatchObject({ level: 'info', state });
    expect(guard?.text).toMatch(text);
    expect(guard !== undefined && blocks(guard)).toBe(false);
  });
});
