/** The fix for each cause. Each has a section in docs/reference/fixing-violations.md. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { Anomaly, AnomalyCode, CauseCode, Violation } from '../../chaos/model/violation.ts';
import { isHttpWrite } from '../verdict/differences.ts';
import { pause } from '../strategies/pause.ts';
import { strategyOf } from '../strategies/registry.ts';

type Fix = readonly [section: string, text: string];

const withoutLock = 'write-without-the-lock';
const ownerToken = 'Use a unique owner token, and compare it in the same atomic step that';

export const fixes: Readonly<Record<CauseCode, Fix>> = {
  'commit-after-release': [
    'commit-after-the-release',
    'Put the lock around the transaction, so that the COMMIT comes before the release',
  ],
  'read-before-acquire': [
    'read-before-the-acquire',
    'Take the lock first. Then begin the transaction, or use READ COMMITTED, and read the data again',
  ],
  'ignored-failed-acquire': [
    withoutLock,
    'Check the result of the acquire, and stop or retry if the lock is busy',
  ],
  'continued-after-error': [
    withoutLock,
    'Treat an error of the acquire like a busy lock, and stop',
  ],
  'repeated-work': [
    'repeated-work',
    'Record in the data that the work is done, and check that under the lock, or in the write itself',
  ],
  'task-dropped': [
    'dropped-task',
    'If the lock is busy, wait for it, or fail the task so that the queue retries it',
  ],
  'task-redelivered': [
    'redelivered-task',
    'Make the task safe to run twice: claim its work with a conditional write or a unique key, in the transaction that does it',
  ],
  'write-outside-lock': [
    withoutLock,
    'Move the write, and the read that it depends on, under the lock',
  ],
  'no-lock': [
    withoutLock,
    'Take the same lock in every writer, or make the write conditional on the state that was read',
  ],
  'different-locks': [
    'different-locks',
    'Name the lock after the data that is written, in the same way in every process, and lock all of it',
  ],
  'not-excluded': [
    'different-locks',
    'Check that both instances use the same key, check the result of the acquire, and hold the lock until the COMMIT',
  ],
  'shared-owner': [
    'shared-owner-token',
    'Give every request its own owner: a new token, session or connection for each acquire',
  ],
  'acquire-not-atomic': [
    'acquire-that-is-not-atomic',
    'Check and take the lock in one request, such as SET with NX on Redis. The lock must be exclusive, not shared',
  ],
  'write-after-lease': [
    'write-after-the-lease',
    'Make the write conditional on a fencing token, or on the state that was read',
  ],
  'ignored-failed-renewal': [
    'refused-renewal',
    'Make the write conditional on a fencing token, or on the state that was read. Also check the result of every renewal, and stop the work if it is refused',
  ],
  'renewal-retakes-lock': [
    'faulty-renewal',
    'A renewal must fail if the lock is gone. Upgrade or correct the lock client',
  ],
  'renewal-deletes-lock': [
    'faulty-renewal',
    'A renewal must leave the lock in place, even after an error. Also check the lease that it sets: an expiry of 0, or one in the past, deletes the lock',
  ],
  'not-renewed': [
    'faulty-renewal',
    'Renew the lease from a timer until the release. Check that the renewal starts with the lock, and that nothing cancels or blocks it',
  ],
  'wait-ended-without-grant': [
    'faulty-waiter',
    'After every wait, check that the acquire succeeded. If your code already does, the lock client reported a grant that it did not have: upgrade or correct it',
  ],
  'failed-after-wait': [
    'faulty-waiter',
    'The client must count the lease from the attempt that succeeded, not from the first. Also check for a timeout that includes the wait',
  ],
  'wrong-wait-timeout': [
    'faulty-waiter',
    'Check the unit of the timeout that the program passes, and that one deadline covers all attempts. If the program should wait that long, correct lock.waitTimeout',
  ],
  'waits-for-itself': [
    'faulty-waiter',
    'Before you retry an acquire, remove the entry of the failed attempt, or start a new session',
  ],
  'missed-wakeup': [
    'faulty-waiter',
    'Read the lock again after you subscribe or reconnect, and wait only for entries ahead of your own',
  ],
  'missing-cache-entry': [
    'missing-cache-entry',
    'If the next read fills the entry again, this is harmless. Ignore the key, and check the cache with a read under "app"',
  ],
  'unchecked-release': ['unchecked-release-or-renewal', `${ownerToken} deletes the lock`],
  'unchecked-renewal': ['unchecked-release-or-renewal', `${ownerToken} extends the lock`],
  'lock-order': ['deadlock', 'Take locks in the same order everywhere, for example sorted by name'],
  'lock-upgrade': [
    'deadlock',
    'Lock the row with FOR UPDATE, or update it, before any statement that takes a shared lock on it',
  ],
  'unused-lock': [
    'lock-left-behind',
    'Release the lock when the work is done. After a failed acquire or release, stop the renewals, and remove the entry or end its session',
  ],
  'never-released': [
    'lock-left-behind',
    'Release the lock when the work is done. If it is kept on purpose, so that the work is done once, record that in the data',
  ],
  'release-skipped': ['lock-left-behind', 'Release the lock in a finally block'],
  'no-expiry': ['missing-or-long-expiry', 'Set the expiry in the request that creates the lock'],
  'lease-too-long': [
    'missing-or-long-expiry',
    'Check the unit of the lease. For long work, renew a short lease',
  ],
};

const anomalyFixes: Readonly<Record<AnomalyCode, string>> = {
  'lost-update':
    'Let the server compute the new value, as in SET n = n + ?, and write only the columns that change. Or read with FOR UPDATE, and write in the same transaction',
  'check-then-insert':
    'Add a unique constraint, and handle its error. For a limit on the number of rows, lock a parent row with FOR UPDATE before the check',
  'check-then-act':
    'Put the check into the WHERE clause of the write, and stop if it matches no row. Or check with FOR UPDATE, and write in the same transaction',
  'write-skew':
    'Before the check, lock a row that both operations share with FOR UPDATE, and keep it until the write commits. Or use SERIALIZABLE, and retry',
  'inconsistent-read':
    'Read in one statement, or in one REPEATABLE READ transaction. Make the writes in one transaction',
  'stale-cache':
    'Put a version of the data into the key or the entry, so that a late fill cannot replace a newer value. Deleting the entry after the COMMIT is not enough',
  'effect-before-commit':
    'Send it after the COMMIT. If a crash must not lose it, insert it into an outbox table in the transaction',
  'deadlock-by-order': fixes['lock-order'][1],
  'deadlock-by-upgrade': fixes['lock-upgrade'][1],
};

const lockFirst =
  'Before the first read, lock a row that both operations share with FOR UPDATE, and keep it until the COMMIT';

/** The fixes for the forms of an anomaly that the advice for plain SQL does not fit. */
const fixesByForm: Readonly<Record<string, string>> = {
  'key lost-update':
    'Change the value in one atomic request. In Redis, use a command such as INCRBY or SET with NX, a script, or WATCH',
  'key check-then-act':
    'Check and write the key in one atomic request, and act on its result. In Redis, use SET with NX, a script, or WATCH',
  'key write-skew':
    'Check and write all the keys in one atomic request. In Redis, use a script, or WATCH every key that is read',
  'key inconsistent-read':
    'Read the keys in one atomic request, and write them in one. In Redis, use MULTI or a script',
  'reread check-then-act': `${lockFirst}. Or answer a failure of the second check as one of the first`,
  'reread inconsistent-read': `${lockFirst}. A snapshot is not enough, because the operation also writes`,
  'statement check-then-act':
    'Lock the row where it is selected, as with FOR UPDATE SKIP LOCKED in the subquery. Or repeat the check in the WHERE clause of the write itself',
  'upsert lost-update':
    'The upsert overwrites the row of the other operation. Let it compute the new value from the existing row, and decide from its result instead of an earlier read',
  'upsert check-then-insert':
    'The insert already handles a duplicate. Decide from its result instead of an earlier read. For a limit on the number of rows, lock a parent row with FOR UPDATE before the check',
};

const noFix = 'None is suggested, because the requests do not show which one applies';

/** @param reads the operations of the test that are one GET request */
export function fixFor(
  violation: Violation,
  fault: AppFaultName,
  reads: readonly string[],
): string {
  const { anomaly } = violation;
  const code = violation.cause?.code ?? '';
  // A fault can make any program repeat a request, so an anomaly alone does not prove a race.
  const isRace = anomaly !== undefined && (fault === 'overlap' || !repeatsRequest(violation));
  if (isRace && /^(?:no-lock|lock-order|lock-upgrade)$/.test(code))
    return `${anomalyFix(anomaly)} (docs/reference/fixing-violations.md#${anomaly.code}).`;
  const [section, text] = specificFix(violation, fault) ?? ['', strategyOf(fault).fix];
  const example =
    code === 'missing-cache-entry' ? `: after: [${reads.join(', ') || 'GET /PATH'}]` : '';
  return `${text}${example} (docs/reference/fixing-violations.md${section && `#${section}`}).`;
}

/** Whether the trial shows how to fix the violation. Otherwise `fixFor` has only the usual advice for the fault. */
export function hasDiagnosis(violation: Violation, fault: AppFaultName): boolean {
  return (violation.cause ?? specificFix(violation, fault)) !== undefined;
}

function anomalyFix({ code, form, refused = false }: Anomaly): string {
  const own = fixesByForm[[form, code].join(' ')];
  if (own !== undefined || form === 'key' || form === 'other') return own ?? noFix;
  if (!refused) return anomalyFixes[code];
  return code === 'check-then-insert'
    ? 'The constraint protects the data. Catch its error, or use ON CONFLICT or ON DUPLICATE KEY, and answer as if the check had found the row'
    : 'Check for that refusal. Undo or postpone whatever else the operation does, and then repeat it, or tell the caller that it did not succeed';
}

function specificFix(violation: Violation, fault: AppFaultName): Fix | undefined {
  const { invariant, cause } = violation;
  if (fault === 'lose-reply' && invariant === 'lock-expires') {
    return [
      'lost-replies',
      'Create the lock with its expiry, and look for your own lock before you retry an acquire',
    ];
  }
  if (needsIdempotencyKey(violation)) {
    return [
      'idempotency-key',
      'Send the same idempotency key and body in every attempt, or claim the work with a conditional write first',
    ];
  }
  if (cause?.code === 'write-after-lease' && strategyOf(fault) !== pause && fault !== 'overlap')
    return undefined;
  return cause && fixes[cause.code];
}

/** Another service cannot check a fencing token, and does not take part in a transaction. */
function needsIdempotencyKey(violation: Violation): boolean {
  const { cause, anomaly } = violation;
  return (
    repeatsRequest(violation) &&
    (cause === undefined ||
      cause.code === 'write-after-lease' ||
      cause.code === 'task-redelivered' ||
      anomaly?.code === 'effect-before-commit')
  );
}

function repeatsRequest({ kind, differences = [] }: Violation): boolean {
  return kind === 'at-most-once' || differences.some(({ table }) => isHttpWrite(table));
}
