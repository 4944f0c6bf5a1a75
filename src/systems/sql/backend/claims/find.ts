/** Lists the possible claims of one table, and finds one by its name, `TABLE:KEY`. */
import { amount } from '../../../../base/domain/amount.ts';
import { UsageError } from '../../../../base/domain/errors.ts';
import { groupBy } from '../../../../base/domain/group-by.ts';
import type { LockDetail, LockSnapshot } from '../../../../locks/model/lock.ts';
import { claimConvention } from '../../../../locks/model/row.ts';
import type { Text } from '../../../../base/domain/text.ts';
import type { ListTally } from '../../../../locks/backend.ts';
import { shellQuote } from '../../../../base/platform/terminal/escape.ts';
import type { SqlContext } from '../context.ts';
import { rawText, readByKey } from '../rows.ts';
import { claimDetail, claimName, readClaimTable, type ClaimTable } from './claim.ts';
import { cellOf } from './marks.ts';
import { rolesOf, type ClaimRoles } from './roles.ts';
import { keyCondition, readImages, shownPair } from './row-image.ts';
import { rowCondition } from './row-view.ts';
import { briefSample, deepSample, maxClaims, readClaimed, sampleTables } from './samples.ts';
import { isDescribed } from './search.ts';
import { shapeNamed, uniqueKeyOf, type TableShape } from './shapes.ts';
import { packageFile } from '../../../../base/platform/package-files.ts';

const rowsPerStatement = 100;
const maxShownStates = 8;

/** Without a unique key, reading one row scans the table. @throws {UsageError} `no-key` */
async function requireKey(context: SqlContext, roles: ClaimRoles): Promise<void> {
  if (uniqueKeyOf(roles.shape) !== undefined || roles.setting?.isUnique === true) return;
  const [sample] = await sampleTables(context, [roles], briefSample);
  if (sample?.isComplete === true) return;
  throw new UsageError(`table ${roles.shape.name} is large and has no primary key`, {
    code: 'no-key',
    hint: `describe it in a conventions file, with indexed columns as the name (${packageFile('docs/reference/sql.md')})`,
  });
}

/** The operator may know which state means "running". The rarest is first. */
function stateLines({ roles, peers }: ClaimTable): readonly string[] {
  const [state] = roles.states;
  if (state === undefined) return [];
  return [...groupBy(peers, (cells) => shownPair(roles, state, cells))]
    .sort(([, some], [, others]) => some.length - others.length)
    .slice(0, maxShownStates)
    .map(([pair, rows]) => {
      const names = rows.slice(-3).map((cells) => claimName(roles, cells));
      return `${pair}: ${rows.length} of the newest ${amount(peers.length, 'row')}, such as ${names.join(', ')}`;
    });
}

export async function* claimPages(
  context: SqlContext,
  shape: TableShape,
  tally: ListTally,
): AsyncGenerator<readonly LockSnapshot[]> {
  const roles = rolesOf(shape);
  await requireKey(context, roles);
  const [sample] = await sampleTables(context, [roles], deepSample);
  if (sample === undefined) return;
  const rows = await readClaimed(context, sample, deepSample);
  tally.read += Math.max(0, sample.rows - rows.length);
  const facts = await readClaimTable(context, roles);
  tally.hints = [
    ...stateLines(facts),
    `if a row is claimed in another way, run: fencepost show ${shellQuote(`${shape.name}:KEY`)} --convention ${claimConvention}`,
  ];
  if (!sample.isComplete || rows.length >= maxClaims)
    (tally.outOfReach ??= []).push(
      `${shape.name} is large: only its newest ${amount(deepSample.rows, 'row')} and its indexes were searched, each for up to ${amount(maxClaims, 'claim')}`,
    );
  for (let at = 0; at < rows.length; at += rowsPerStatement) {
    const conditions = rows
      .slice(at, at + rowsPerStatement)
      .map((cells) => rowCondition(context.dialect.syntax, { keys: roles.keys, cells }));
    const images = await readImages(context, shape, conditions.join(' OR '), maxClaims);
    yield images.flatMap((image) => claimDetail(context, facts, image) ?? []);
  }
}

/** @param isForced also returns a row that nothing marks as claimed */
export async function inspectClaim(
  context: SqlContext,
  name: Text,
  isForced: boolean,
): Promise<LockDetail | undefined> {
  const [, table, key = ''] = /^(.+?):(.*)$/.exec(name) ?? [];
  const shape =
    table === undefined || !context.readsClaims ? undefined : await shapeNamed(context, table);
  if (shape === undefined || isDescribed(context, shape)) return undefined;
  const roles = rolesOf(shape);
  await requireKey(context, roles);
  const { keys } = roles;
  const [image, other] = await readByKey(rawText(key), keys.length, async (values) => {
    const images = await readImages(
      context,
      shape,
      keyCondition(context.dialect.syntax, keys, values),
    );
    return images.map((one) => ({
      ...one,
      key: keys.map((field) => cellOf(one.cells, field) ?? ''),
    }));
  });
  if (other !== undefined)
    throw new UsageError(`"${name}" names more than one row`, {
      code: 'ambiguous-name',
      hint: 'describe the table in a conventions file, with unique columns as the name',
    });
  return image && claimDetail(context, await readClaimTable(context, roles), image, isForced);
}
