/**
 * Samples the last statement of each session from the server's activity view. Each read is one short
 * statement, so nothing runs on the server while this process is suspended.
 */
import { amount } from '../../../../base/domain/amount.ts';
import { sleep } from '../../../../base/domain/waiting.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import {
  byteLimitGap,
  maxSampleBytes,
  sampleRefused,
  type RequestSample,
  type RequestSampler,
} from '../../../../locks/request-sampler.ts';
import type { SqlContext } from '../context.ts';
import type { LastStatement } from '../dialect.ts';
import { StatementLog, type RowPlace } from './statement-log.ts';

const intervalMs = 100;
const maxSessions = 500;
const maxRunning = 50;
/** The server's processor time for one read, from `npm run bench -- sample`. */
const readCost = { baseMicroseconds: 300, sessionMicroseconds: 10 };

export function sqlSampler(
  open: (signal: AbortSignal) => Promise<SqlContext>,
  rowOf: (lock: LockSnapshot) => RowPlace | undefined,
): RequestSampler {
  return {
    seesGrants: false,
    async cost(signal) {
      const { length } = await checkLoad(await open(signal));
      const readUs = readCost.baseMicroseconds + length * readCost.sessionMicroseconds;
      const percent = Math.ceil(readUs / (10 * intervalMs));
      return `With ${amount(length, 'other session')}, reading their activity costs the server about ${percent}% of one core.`;
    },
    async run(forMs, signal, onStart) {
      const context = await open(signal);
      const before = await checkLoad(context);
      onStart?.();
      const log = new StatementLog();
      const { sampledMs, gaps } = await poll(context, before, forMs, log);
      const requestsFor = (lock: LockSnapshot) => ({
        sampledMs,
        clients: log.clientsOf(lock, rowOf(lock)),
      });
      return { sampledMs, gaps, wanted: [], requestsFor };
    },
  };
}

async function readStatements(context: SqlContext): Promise<readonly LastStatement[]> {
  const statements = await context.dialect.requests.readLast(context);
  if (statements.kind === 'known') return statements.value;
  throw sampleRefused(context.server.endpoint, statements.reason, statements.remedy);
}

/** @returns the first read */
async function checkLoad(context: SqlContext): Promise<readonly LastStatement[]> {
  const statements = await readStatements(context);
  const running = statements.filter(({ isRunning }) => isRunning).length;
  if (statements.length <= maxSessions && running <= maxRunning) return statements;
  throw sampleRefused(
    context.server.endpoint,
    `it is busy: ${running} of its ${statements.length} sessions run a statement (limits: ${maxRunning} and ${maxSessions})`,
  );
}

async function poll(
  context: SqlContext,
  before: readonly LastStatement[],
  forMs: number,
  log: StatementLog,
): Promise<Pick<RequestSample, 'sampledMs' | 'gaps'>> {
  const { dialect, server, signal } = context;
  const seen = new Map(before.map(({ session, id }) => [session, id]));
  const lockCallIn = dialect.requests.callReader(context);
  const startedMs = performance.now();
  let bytes = 0;
  for (let elapsedMs = 0; elapsedMs < forMs; elapsedMs = performance.now() - startedMs) {
    if (bytes > maxSampleBytes)
      return { sampledMs: Math.round(elapsedMs), gaps: [byteLimitGap(server.endpoint)] };
    await sleep(intervalMs, signal);
    for (const statement of await readStatements(context)) {
      const { session, id, text, application } = statement;
      bytes += text.length;
      if (seen.get(session) === id || /^fencepost-\d+$/.test(application)) continue;
      seen.set(session, id);
      log.add(statement, await lockCallIn(text));
    }
  }
  return { sampledMs: forMs, gaps: [] };
}
