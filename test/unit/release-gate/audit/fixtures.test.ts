import { expect, test } from 'vitest';
import { allChecks } from '../../../helpers/audit-checks.ts';
import { fixtures } from '../../../contract/release-gate/audit/fixtures.ts';

test.each(['pass', 'fail'] as const)(
  'every check has a server fixture that makes it %s',
  (state) => {
    const shown = new Set(Object.values(fixtures).flatMap((row) => row[state].split(' ')));
    const missing = allChecks.map(({ id }) => id).filter((id) => !shown.has(id));
    expect(missing).toEqual([]);
    const known = new Set(allChecks.map(({ id }) => id));
    expect([...shown].filter((id) => !known.has(id))).toEqual([]);
  },
);
