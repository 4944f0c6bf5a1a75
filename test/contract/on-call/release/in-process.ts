/** Executes and undoes releases as the commands do, with a release log of the test's own. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { AuditLog } from '../../../../src/on-call/release-log/audit-log.ts';
import { executeRelease } from '../../../../src/on-call/release/execute.ts';
import type { ReleasePlan } from '../../../../src/on-call/release/plan.ts';
import { executeUndo, loggedRelease, planUndo } from '../../../../src/on-call/release/undo.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { forever } from '../../locks/backend/subject.ts';

const operator = { user: 'operator', host: 'host.example' };

export function overriding(...guards: string[]) {
  return { overrides: new Map(guards.map((guard) => [guard, 'it was checked'])) };
}

export async function execute(backend: Backend, plan: ReleasePlan) {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-log-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const openLog = () => AuditLog.open(join(folder, 'releases.jsonl'));
  const options = { operator, timeoutMs: 20_000, verifyMs: 0, notifyMs: 0 };
  const report = await executeRelease(backend, plan, await openLog(), options, forever);
  return {
    ...report,
    /** @param meanwhile runs between the plan of the undo and its write */
    async undo(meanwhile?: () => Promise<unknown>) {
      const log = await openLog();
      const logged = loggedRelease(log, report.intent ?? '');
      const undoPlan = await planUndo(backend, logged, plan.request, log, forever);
      await meanwhile?.();
      return (await executeUndo(backend, undoPlan, log, operator, forever)).result;
    },
  };
}
