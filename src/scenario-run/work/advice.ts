/** Says what would fix a violation, if the statements that ran fit a known pattern. It decides no verdict. Pure. */
import { allStatements, type StatementReport } from '../../chaos/model/sql-work.ts';
import { usesFence, type CompiledStatement, type CompiledWork } from './compile.ts';

export interface ViolationFacts {
  readonly crashed: string | undefined;
  /** A holder ran while the other had begun and not finished. */
  readonly overlapped: boolean;
  /** The result depends on the time that passed at the takeover. */
  readonly isTimed: boolean;
}

/** The statements do not show whether the first write is a part of the work, or only a claim. */
const takeoverRemedy =
  ' If the committed statement is only a claim or a heartbeat, check instead that a claim starts a full lease, and that the finishing statement requires the current owner.';

type Ran = StatementReport & CompiledStatement;

export function adviceFor(
  work: CompiledWork,
  statements: readonly StatementReport[],
  { crashed, overlapped, isTimed }: ViolationFacts,
): string | undefined {
  const compiled = allStatements(work);
  const log = statements.flatMap((ran) =>
    compiled.filter(({ label }) => label === ran.statement).map((one) => ({ ...ran, ...one })),
  );
  const rejected = log.find(({ outcome }) => outcome === 'rejected')?.worker;
  const advice = repeatedCall(log) ?? halfDone(work, log, crashed, 'crashed') ?? repeatedToken(log);
  if (advice !== undefined) return advice;
  if (crashed !== undefined) return undefined;
  const stale = overlapped ? staleHolder(work, log, isTimed) : undefined;
  const unfinished = halfDone(work, log, rejected, 'was rejected');
  // If the new holder of a lease is the one that is rejected, the old holder has got in its way.
  return isTimed && rejected !== log[0]?.worker ? (stale ?? unfinished) : (unfinished ?? stale);
}

export function transientAdvice(invariant: string): string {
  return `${invariant} was violated in committed data while the work was in progress, and was satisfied again at the end. That never happens if the workers take turns. Lock the rows that a decision rests on before you read them, and make each write check that its worker still owns the row. If only the final state matters, add \`when: [before, after]\` to the invariant.`;
}

function tookEffect({ outcome, rowCount, writes, isExternal }: Ran): boolean {
  return outcome === 'committed' && rowCount !== 0 && (writes || isExternal);
}

function doneTwice(log: readonly Ran[]): readonly Ran[] {
  const effects = log.filter(tookEffect);
  return effects.filter((one) =>
    effects.some(({ label, worker }) => label === one.label && worker !== one.worker),
  );
}

function repeatedCall(log: readonly Ran[]): string | undefined {
  const call = doneTwice(log).find(({ isExternal }) => isExternal);
  return (
    call &&
    `The external statement ${call.label} took effect twice. Send an idempotency key that is the same for every attempt. If it is acceptable that a crash loses the call, you can instead commit an atomic claim before it.`
  );
}

function halfDone(
  { operations }: CompiledWork,
  log: readonly Ran[],
  worker: string | undefined,
  how: 'crashed' | 'was rejected',
): string | undefined {
  const last = log.findLast((one) => one.worker === worker && tookEffect(one));
  if (last === undefined) return undefined;
  const own = operations
    .map(({ items }) => items.flat())
    .find((all) => all.some(({ label }) => label === last.label));
  const missing = own?.find(
    ({ label, writes, isExternal }) =>
      (writes || isExternal) &&
      !log.some(
        (one) => one.worker === worker && one.label === label && one.outcome === 'committed',
      ),
  );
  if (missing === undefined) return undefined;
  const remedy =
    last.isExternal || missing.isExternal
      ? 'Record the intent first, and let the next holder finish the work with the same idempotency key.'
      : 'If they belong together, put both in one transaction, or let the next holder finish the work.';
  return `${last.worker} committed statement ${last.label}, and ${how} before it committed ${missing.label}. No lock prevents that. ${remedy}${how === 'crashed' ? '' : takeoverRemedy}`;
}

function repeatedToken(log: readonly Ran[]): string | undefined {
  const repeated = log.find(({ worker, fence }) =>
    log.some((other) => other.worker !== worker && other.fence === fence),
  )?.fence;
  if (typeof repeated !== 'string' || !log.some(usesFence)) return undefined;
  return `Both holders had token ${repeated}, because the lock service lost its counter. Take the token from the database: increment it in the first statement, and check that value in each write.`;
}

function staleHolder(
  work: CompiledWork,
  log: readonly Ran[],
  isTimed: boolean,
): string | undefined {
  const ignored = ignoredCheck(log);
  if (ignored !== undefined) return ignored;
  if (log.some(usesFence)) return uncheckedToken(work, log);
  if (isTimed && doneTwice(log).length > 1)
    return 'The old holder still wrote after the lease in your own table had run out. Store a new token with each claim, and require it in the transaction that finishes the work.';
  return log.map((read) => staleRead(read, log)).find((advice) => advice !== undefined);
}

/** A conditional write refused the old holder, which then repeated a write of the new holder. */
function ignoredCheck(log: readonly Ran[]): string | undefined {
  const oldHolder = log[0]?.worker;
  const workedForOther = ({ label }: Ran, before: readonly Ran[]): boolean =>
    before.some((one) => one.label === label && one.worker !== oldHolder && tookEffect(one));
  const at = log.findIndex(
    (one, index) =>
      one.worker === oldHolder &&
      one.rowCount === 0 &&
      /^\s*(?:update|delete)\b/i.test(one.code) &&
      workedForOther(one, log.slice(0, index)),
  );
  const [check, ...later] = at === -1 ? [] : log.slice(at);
  const repeated = doneTwice(log).find((one) => one.worker === oldHolder && later.includes(one));
  return (
    check &&
    repeated &&
    `Statement ${check.label} changed no row for ${check.worker}, but ${check.worker} continued with statement ${repeated.label}. Make your program roll back and stop there, and mark statement ${check.label} /* required */.`
  );
}

function uncheckedToken({ operations }: CompiledWork, log: readonly Ran[]): string | undefined {
  const [read] = log.slice(0, log.findIndex(usesFence)).filter((one) => overwriterOf(one, log));
  if (read !== undefined)
    return `Statement ${read.label} reads before the token is stored, so the old holder can still write after the new holder has read. Store \${fence} in the row before you read it, unless the row has a larger token. Then add "AND fence = \${fence}" to each write.`;
  const unchecked = operations
    .flatMap(({ items }) => items.filter((item) => !item.some(usesFence)).flat())
    .find(({ label }) => doneTwice(log).some((one) => one.label === label));
  return (
    unchecked &&
    `Statement ${unchecked.label} writes without checking the token. Put it in one transaction with a required write that has the condition "fence = \${fence}".`
  );
}

/** The other holder's write to a table that this statement read, if both holders wrote that table. */
function overwriterOf(read: Ran, log: readonly Ran[]): Ran | undefined {
  const tables = [...read.text.matchAll(/(?<!delete\s+)\b(?:from|join)\s+([\w."`]+)/gi)].map(
    ([, name]) => name,
  );
  const writes = log.filter(
    (one) =>
      tookEffect(one) &&
      tables.includes(/\b(?:insert\s+into|update)\s+([\w."`]+)/i.exec(one.text)?.[1] ?? ''),
  );
  const isOwn = ({ worker }: Ran): boolean => worker === read.worker;
  return writes.some(isOwn) ? writes.find((one) => !isOwn(one)) : undefined;
}

function staleRead(read: Ran, log: readonly Ran[]): string | undefined {
  const write = overwriterOf(read, log);
  if (write === undefined) return undefined;
  const cause = `The result of statement ${read.label} was out of date when its holder wrote.`;
  const inserts = /\binsert\b/i.test(write.code);
  // No unique key prevents ranges that overlap.
  if (
    inserts &&
    /\bmax\s*\(|\bnot\s+exists\b/i.test(read.code) &&
    !/[<>]|&&|\b(?:overlaps|between)\b/i.test(read.code)
  )
    return `${cause} Add a unique key, so that the database refuses the second row of statement ${write.label}.`;
  if (log.some(({ code }) => /\bfor\s+(?:no\s+key\s+)?update\b/i.test(code))) return undefined;
  return inserts || /\b(?:sum|count)\s*\(/i.test(read.code)
    ? `${cause} Take a row lock: in one transaction, first select a row that both holders share FOR UPDATE, and then read and write.`
    : `${cause} Take a row lock: read FOR UPDATE, in the transaction that writes. Or store a token at the read, and require it at the write.`;
}
