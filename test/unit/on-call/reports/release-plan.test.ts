import { expect, test } from 'vitest';
import {
  planLines,
  type ShownGuard,
  type ShownPlan,
} from '../../../../src/on-call/reports/release-plan.ts';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { displayWidth } from '../../../../src/base/platform/terminal/width.ts';

const soft: ShownGuard = {
  name: 'no-renewal',
  level: 'soft',
  state: 'unknown',
  text: 'the lease was not watched',
  remedy: 'use --observe auto',
};
const hard: ShownGuard = {
  name: 'format-recognised',
  level: 'hard',
  state: 'refused',
  text: 'ZooKeeper cannot hold',
  remedy: 'leave --hold out',
};
const consent: ShownGuard = {
  name: 'same-grant',
  level: 'hard',
  state: 'refused',
  text: 'the grant must be named',
  remedy: 'add --expect z1.5.aaaa',
  consent: true,
};

function planOf(refusedBy: readonly ShownGuard[], columns?: number): readonly string[] {
  const plan: ShownPlan = {
    lock: '/locks/a',
    server: 'zk://10.0.0.4:2181',
    executing: false,
    holders: 'w1',
    deletes: [],
    replaces: false,
    afterwards: undefined,
    wakes: [],
    atomicity: 'one step',
    warnings: [],
    guards: refusedBy,
    overrides: new Map(),
    refusedBy,
    columns,
    next: 'fencepost release /locks/a --override no-renewal="…" --execute',
  };
  return planLines(plan, plainPaint);
}

function verdict(...refusedBy: readonly ShownGuard[]): string {
  const lines = planOf(refusedBy);
  return lines.slice(lines.findIndex((line) => line.startsWith('REFUSED'))).join('\n');
}

test('a guard says what it found before its name', () => {
  const renewed: ShownGuard = { ...soft, state: 'refused', text: 'the holder renewed the lock' };
  expect(planOf([renewed])).toContain('  REFUSED   the holder renewed the lock (guard no-renewal)');
});

test('a hard refusal suggests no override for the other guards', () => {
  const text = verdict(hard, soft);
  expect(text).toContain('REFUSED by guards format-recognised, no-renewal.');
  expect(text).toContain('Cannot be overridden: format-recognised.');
  expect(text).toContain('format-recognised: leave --hold out');
  expect(text).not.toContain('--override');
  expect(text).not.toContain('--observe');
  expect(text).not.toContain('fencepost release');
});

test('a hard refusal without a remedy prints no hint', () => {
  const { name, level, state, text } = hard;
  expect(verdict({ name, level, state, text })).toMatch(
    /Cannot be overridden: format-recognised\.$/,
  );
});

test('an overridable refusal prints the full command with placeholders for reasons', () => {
  const text = verdict(consent, soft);
  expect(text).toContain('same-grant: add --expect z1.5.aaaa');
  expect(text).toMatch(/replace each "…" with a reason:\n {2}fencepost release .* --execute$/);
  expect(text).not.toContain('Cannot be overridden');
});

test.each([60, 80])('wraps text to %i columns but never wraps a command', (columns) => {
  const lines = planOf(
    [consent, { ...soft, text: 'watched for 20s only, 40s is needed' }],
    columns,
  );
  const wide = lines.filter((line) => displayWidth(line) > columns);
  expect(wide).toEqual(
    lines.filter((line) => line.startsWith('  fencepost ')).slice(0, wide.length),
  );
  expect(lines.join(' ').replaceAll(/ +/g, ' ')).toContain('watched for 20s only, 40s is needed');
});
