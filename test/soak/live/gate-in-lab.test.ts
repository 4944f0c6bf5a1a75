/** `checklist --collect --lab` stops at a violation, and says how to test the other faults. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { shellQuote } from '../../../src/base/platform/terminal/escape.ts';
import type { ChecklistReport } from '../../../src/release-gate/model/checklist.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { inShell } from '../../helpers/fencepost.ts';

const job = `
[ "$(redis-cli -u "$LOCK_URL" SET lock:bonus $$ NX PX 3000)" = OK ] || exit 0
[ "$(redis-cli -u "$DB_URL" GET balance)" ] || redis-cli -u "$DB_URL" INCRBY balance 10
redis-cli -u "$LOCK_URL" EVAL "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end" 1 lock:bonus $$
`;
const spec = {
  version: 1,
  name: 'bonus',
  app: { command: ['sh', 'grant.sh'], env: { LOCK_URL: '${lock.url}', DB_URL: '${db.url}' } },
  lock: { system: 'redis' },
  dependencies: { db: { type: 'redis' } },
  faults: ['pause'],
};
// Only the application file names the lock system.
const questions = { version: 1, service: 'bonus', points: {} };

it('offers --keep-going only while a fault is untested', async () => {
  const folder = scratchFolder();
  writeFileSync(join(folder, 'grant.sh'), job);
  writeFileSync(join(folder, 'fencepost.app.yaml'), stringify(spec));
  writeFileSync(join(folder, 'fencepost.checklist.yaml'), stringify(questions));
  const checklist = (options: string) =>
    inShell(`cd ${shellQuote(folder)} && fencepost checklist ${options}`);
  const collect = async (options = '') => {
    const { code, stdout, stderr } = await checklist(`--collect --lab -o json ${options}`);
    expect(code, stderr).toBe(1);
    const faults = (JSON.parse(stdout) as ChecklistReport).tested.flatMap((one) => one.faults);
    return {
      hasFailover: faults.includes('lose-primary'),
      offers: stderr.includes('--keep-going'),
    };
  };

  expect(await collect()).toEqual({ hasFailover: false, offers: true });
  expect(await collect('--keep-going')).toEqual({ hasFailover: true, offers: false });
  expect(await collect()).toEqual({ hasFailover: true, offers: false });
});
