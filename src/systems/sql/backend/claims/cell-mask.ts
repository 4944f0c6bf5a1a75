/** Decides which cells of a row are hidden. The screen and the release log both follow it. Pure. */
import { blot, redactSecrets } from '../../../../base/domain/redact.ts';
import { encodedMask, maskOf, namesSecret } from '../../../../base/domain/secret-values.ts';
import { cellOf, type Cells } from './marks.ts';
import { isTimeField, type ClaimRoles } from './roles.ts';
import type { TableField } from './shapes.ts';

export function cellMask(
  { setting, keys, owner }: ClaimRoles,
  field: TableField,
  cells: Cells,
): string | undefined {
  const value = cellOf(cells, field);
  if (value === null || isTimeField(field) || field.kind === 'boolean') return undefined;
  // A key is part of the lock's name, so it is not read as a document.
  if (keys.includes(field))
    return namesSecret(field.name) || redactSecrets(value) !== value ? blot : undefined;
  const settingName = field === setting?.value ? cellOf(cells, setting.name) : '';
  const mask = maskOf([field.name, settingName].join(' '), value);
  if (/blob|bytea/.test(field.type)) return encodedMask;
  // A pod name with a UUID is as long as encoded data.
  return field === owner && mask === encodedMask ? undefined : mask;
}
