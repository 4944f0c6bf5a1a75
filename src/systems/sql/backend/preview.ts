/** Describes what a release would do, or why it is impossible. */
import { unknown } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { PreviewOptions, ReleasePreview } from '../../../locks/model/release.ts';
import type { Ability } from '../../../locks/model/server-info.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { releasePreview, firstWaiter } from '../../../locks/release-preview.ts';
import { partialMigration } from '../conventions/built-in.ts';
import { deletesRow } from '../conventions/lease-table.ts';
import type { RowChange } from './claims/row-change.ts';
import { GrantIdentity, type RowGrant, type SessionGrant } from './grant.ts';
import { assignments, comparedColumns } from './row-statements.ts';
import type { LeaseTable } from './tables.ts';
import { rowUndoAbility } from './undo.ts';
import { phaseOfState } from './claims/vocabulary.ts';

export const noHold: Ability = {
  can: false,
  reason: '--hold is not supported for locks in a SQL database',
  remedy: 'remove --hold',
};

/** @param table the table of the lock, if it has one */
export function previewRelease(
  seen: LockSnapshot,
  how: PreviewOptions,
  table: LeaseTable | undefined,
  change: RowChange | undefined,
): ReleasePreview {
  const preview = grantPreview(seen, how, table);
  if (change === undefined || (table !== undefined && !preview.possible.can)) return preview;
  const { preview: row } = change;
  const undo = rowUndoAbility(change);
  if (table !== undefined && how.edit === undefined) return { ...preview, row, undo };
  const writes = row.after && { writes: row.after.join(', ') as Text };
  const possible: Ability = how.endSession === true ? noSession : { can: true };
  return {
    ...preview,
    row,
    undo,
    deletes: row.needsValues
      ? []
      : [
          {
            record: `row ${seen.ref.name}${table ? ` of ${table.name}` : ''}` as Text,
            condition: 'the row is unchanged',
            ...writes,
          },
        ],
    warnings: [...(isRequeue(change) ? [noPolling] : []), ...basePreview(seen, table).warnings],
    atomicity: 'one conditional statement',
    possible: how.hold === undefined ? possible : noHold,
  };
}

const noPolling =
  'the work resumes only if a worker polls this table for the new state; otherwise, set a failed state and start the work again';

function isRequeue({ assigned, view }: RowChange): boolean {
  return view.roles.states.some(
    (state) => phaseOfState(assigned.get(state)?.text ?? null) === 'waiting',
  );
}

const noSession: Ability = {
  can: false,
  reason: '--end-session does not apply: a lock in a table row has no session',
  remedy: 'remove --end-session',
};

function grantPreview(
  seen: LockSnapshot,
  how: PreviewOptions,
  table: LeaseTable | undefined,
): ReleasePreview {
  const grant = GrantIdentity.of(seen);
  const base = basePreview(seen, table);
  const forbidden = table?.convention.forbidden;
  if (forbidden !== undefined) return { ...base, possible: { can: false, reason: forbidden } };
  if (how.hold !== undefined) return { ...base, possible: noHold };
  if (grant === undefined) return base;
  if ('session' in grant)
    return {
      ...base,
      ...sessionPreview(seen, grant, how),
      warnings: [sessionWarning, ...base.warnings],
    };
  if (table === undefined) return base;
  const { refusal, warning } = table.recovery[grant.row.outcome ?? -1] ?? {};
  if (refusal !== undefined) return { ...base, possible: { can: false, reason: refusal } };
  return {
    ...base,
    ...rowPreview(seen, grant, table),
    warnings: [warning ?? [], base.warnings, ignoredWarning(table)].flat(),
    possible: rowAbility(table, how),
  };
}

function ignoredWarning({ ignored, description }: LeaseTable): readonly string[] {
  if (ignored.length === 0 || description.queue === true) return [];
  const names = stringToText(ignored.map(({ sql }) => sql).join(', '));
  return [
    deletesRow(description)
      ? `the convention ignores ${names}, which the release deletes with the row`
      : `the convention ignores ${names}; if the application locks with such a column, the lock stays held`,
  ];
}

const sessionWarning =
  'ending the session rolls back its open transaction and releases all of its locks; behind a pooler, another client may be using the session';

function basePreview(
  { waiters, notes, mode }: LockSnapshot,
  table: LeaseTable | undefined,
): ReleasePreview {
  const note = notes.find(({ code }) => ['no-session', 'extra-rows', 'missing-row'].includes(code));
  const obstacle =
    mode === 'shared' && note === undefined
      ? { reason: 'several sessions hold this lock', remedy: 'select one with --holder ID' }
      : { reason: note?.text ?? 'the lock has no holder to release' };
  return releasePreview(obstacle, {
    next:
      waiters.kind === 'exact'
        ? firstWaiter(waiters)
        : unknown('the clients that wait for this lock cannot be listed'),
    atomicity: 'nothing would be sent',
    warnings: [
      ...(table?.doubt === undefined ? [] : [table.doubt]),
      ...(table?.description.warnings ?? []),
      ...(notes.some(({ code }) => code === 'migration-lock') ? [partialMigration] : []),
    ],
  });
}

function sessionPreview(
  { lease }: LockSnapshot,
  { session }: SessionGrant,
  { endSession }: PreviewOptions,
): Partial<ReleasePreview> {
  return {
    deletes: [
      {
        record: stringToText(`session ${session.id}`),
        condition: 'it is the same session and still holds the lock',
      },
    ],
    endsSession: true,
    atomicity:
      'no. The session can release or reacquire the lock after the check and before it is terminated',
    alsoFalls:
      (lease.kind === 'session' ? lease.shared : undefined) ??
      unknown('the other locks of the session were not read'),
    possible:
      endSession === true
        ? { can: true }
        : {
            can: false,
            reason: "this lock can be released only by ending its holder's session",
            remedy: 'add --end-session',
          },
  };
}

function rowPreview(
  { ref, fence }: LockSnapshot,
  { row }: RowGrant,
  table: LeaseTable,
): Partial<ReleasePreview> {
  const compared = comparedColumns(table, row).map(
    ([{ sql }, value]) => `${sql} is ${value ?? 'NULL'}`,
  );
  const record = (
    ref.name === table.name ? `the row of ${table.name}` : `row ${ref.name} of ${table.name}`
  ) as Text;
  return {
    deletes: [
      {
        record,
        condition: stringToText(['it is still held', ...compared].join(' and ')),
        ...(!deletesRow(table.description) && {
          writes: stringToText(table.syntax.display(assignments(table, row))),
        }),
      },
    ],
    atomicity: 'one conditional statement',
    raisesFence:
      fence.kind === 'token'
        ? {
            from: fence.token,
            to: fence.token + 1n,
            record: stringToText(table.columns.fence?.sql ?? ''),
          }
        : undefined,
  };
}

function rowAbility(table: LeaseTable, { endSession }: PreviewOptions): Ability {
  const { expiry, held, owner, acquired } = table.columns;
  if (endSession === true) return noSession;
  const canClear =
    (held ?? expiry) !== undefined ||
    (owner ?? acquired)?.nullable === true ||
    owner?.kind === 'text';
  return canClear || deletesRow(table.description)
    ? { can: true }
    : {
        can: false,
        reason:
          'the row cannot be marked as free: it has no owner column that accepts NULL or an empty string',
        remedy: 'if the application deletes the row, set release: delete in its convention',
      };
}
