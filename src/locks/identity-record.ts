/** The JSON in which a backend stores what identifies a grant. Only that backend can read it. */
import type { z } from 'zod';
import { InternalError } from '../base/domain/errors.ts';
import type { IdentityRecord } from './model/lock.ts';

/** A bigint is stored as a decimal string. */
export function toIdentityRecord(fields: object): IdentityRecord {
  return JSON.stringify(fields, (_, value: unknown) =>
    typeof value === 'bigint' ? value.toString() : value,
  ) as IdentityRecord;
}

/** @throws {InternalError} if the identity belongs to another backend than that of `system` */
export function parseIdentityRecord<T>(
  record: IdentityRecord | undefined,
  schema: z.ZodType<T>,
  system: string,
): T {
  try {
    return schema.parse(JSON.parse(record ?? 'null'));
  } catch (cause) {
    throw new InternalError(`a lock identity of another backend was passed to ${system}`, {
      code: 'foreign-identity',
      cause,
      definite: true,
    });
  }
}
