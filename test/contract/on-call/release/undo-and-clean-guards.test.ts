/** `release --undo` and `clean` have their own lists of guards. Each refuses, and nothing is written. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import type { ServerInfo } from '../../../../src/locks/model/server-info.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { AuditLog } from '../../../../src/on-call/release-log/audit-log.ts';
import { executeClean, planClean } from '../../../../src/on-call/release/clean.ts';
import { executeRelease } from '../../../../src/on-call/release/execute.ts';
import type { PlanRequest } from '../../../../src/on-call/release/plan.ts';
import { executeUndo, loggedRelease, planUndo } from '../../../../src/on-call/release/undo.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';
import { rowsOf, codesIn } from '../../../helpers/documents.ts';
import { guardInput } from '../../../unit/on-call/release/guard-input.ts';
import { forever } from '../../locks/backend/subject.ts';
import { useRedis } from '../../systems/redis/restricted/server.ts';
import { calm, dialoguePlan } from './dialogue-plan.ts';
import { overriding } from './in-process.ts';
import { client, open, token } from './outcomes/operator.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';

interface Objection {
  readonly probe?: Partial<ServerInfo>;
  readonly detail?: Partial<LockDetail>;
  readonly request?: Partial<PlanRequest>;
  readonly logFile?: string;
}

const server = useRedis();
const name = parseText('job:lock');
const queue = `redisson_lock_queue:{${name}}`;
const operator = { user: 'operator', host: 'host.example' };
const options = { operator, timeoutMs: 20_000, verifyMs: 0, notifyMs: 0 };
const no = { can: false, reason: 'not here' } as const;
const refusal = { code: 'guard-refused' };

const ofBoth: Record<string, Objection> = {
  'right-cluster': { probe: { clusterId: unknown('INFO was refused') } },
  'writable-side': { probe: { writable: no } },
  'cluster-healthy': { probe: { healthy: known(no) } },
  'reason-given': { request: { production: 'prod', reason: undefined } },
  'name-confirmed': { request: { confirm: 'another' } },
  'audit-record': { logFile: '/dev/null/releases.jsonl' },
};
const ofClean: Record<string, Objection> = {
  ...ofBoth,
  'account-may-release': {
    probe: { capabilities: { ...guardInput().probe.capabilities, release: no } },
  },
  'format-recognised': {
    detail: { recognition: { ...guardInput().detail.recognition, confidence: 'low' } },
  },
  'same-leftovers': { request: { interactive: false, confirm: name } },
};

/** A real backend whose server reports something else. */
async function backendWith(
  change: Objection['probe'],
  detail?: Objection['detail'],
): Promise<Backend> {
  const backend = await open(server.lab.target);
  const probe = { ...(await backend.probe(forever)), ...change };
  const inspect = backend.inspect.bind(backend);
  return Object.assign(backend, {
    probe: () => Promise.resolve(probe),
    inspect: async (...args: Parameters<typeof inspect>) => {
      const found = await inspect(...args);
      return found && { ...found, ...detail };
    },
  });
}

async function seedDeadWaiter() {
  await server.raw.rpush(queue, client(1));
  await server.raw.zadd(`redisson_lock_timeout:{${name}}`, 1000, client(1));
}

async function releasedLock(backend: Backend) {
  await server.raw.set(name, token(1));
  const file = join(scratchFolder(), 'releases.jsonl');
  const plan = await dialoguePlan(backend, name, overriding('right-cluster'));
  const { intent = '' } = await executeRelease(
    backend,
    plan,
    await AuditLog.open(file),
    options,
    forever,
  );
  return { file, logged: loggedRelease(await AuditLog.open(file), intent) };
}

test.each(Object.entries(ofBoth))(
  '%s refuses an undo',
  async (guard, { probe, request, logFile }) => {
    const { file, logged } = await releasedLock(await backendWith(probe?.clusterId && probe));
    const [backend, log] = [await backendWith(probe), await AuditLog.open(logFile ?? file)];
    const plan = await planUndo(
      backend,
      logged,
      { ...calm, ref: { name }, ...request },
      log,
      forever,
    );
    expect(plan.refusedBy).toMatchObject([{ name: guard }]);
    await expect(executeUndo(backend, plan, log, operator, forever)).rejects.toMatchObject(refusal);
    expect(await server.raw.exists(name)).toBe(0);
  },
);

test.each(Object.entries(ofClean))(
  '%s refuses a clean',
  async (guard, { probe, request, logFile, detail }) => {
    await seedDeadWaiter();
    const backend = await backendWith(probe, detail);
    const log = await AuditLog.open(logFile ?? join(scratchFolder(), 'releases.jsonl'));
    const plan = await planClean(backend, { ...calm, ref: { name }, ...request }, log, forever);
    expect(plan.refusedBy.map((one) => one.name)).toContain(guard);
    await expect(executeClean(backend, plan, log, options, forever)).rejects.toMatchObject(refusal);
    expect(await server.raw.llen(queue)).toBe(1);
  },
);

test('side-effects refuses an undo that would lose data', async () => {
  const backend = await open(server.lab.target);
  const { file, logged } = await releasedLock(backend);
  const effect = { kind: 'trigger', object: name, text: 'deletes a row', harm: 'loses-data' };
  const found = { ...(await backend.restoration?.(logged.saved, forever)), effects: [effect] };
  Object.assign(backend, { restoration: () => Promise.resolve(found) });
  const plan = await planUndo(
    backend,
    logged,
    { ...calm, ref: { name } },
    await AuditLog.open(file),
    forever,
  );
  expect(plan.refusedBy).toMatchObject([{ name: 'side-effects' }]);
});

test("without the server's clock, a clean does not report that nothing is left", async () => {
  await server.raw.hset(name, client(1), 1);
  const backend = await open(await server.account('+@all -time'));
  const plan = planClean(backend, { ...calm, ref: { name } }, { problem: undefined }, forever);
  await expect(plan).rejects.toMatchObject(refusal);
});

// reference-tables.test.ts compares that table with the code. `times-passed` only reports what the backend has selected.
test('every guard of clean that can block is tested here', () => {
  const blocking = rowsOf('docs/reference/releasing.md', 'Guards')
    .filter(([, , how, users]) => how !== 'Never blocks' && users !== '`release`')
    .flatMap(([cell]) => codesIn(cell));
  expect(new Set([...Object.keys(ofClean), 'times-passed'])).toEqual(new Set(blocking));
});
