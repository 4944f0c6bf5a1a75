/** Converts a service error to an operation outcome: a definite failure or unknown. */
import { FencepostError } from '../../base/domain/errors.ts';
import type { Reply } from './protocol.ts';

/**
 * @param definiteCodes error codes that guarantee that the request had no effect
 * @throws `error` if it is not a FencepostError
 */
export function failureOf(error: unknown, definiteCodes: readonly string[]): Reply<never> {
  if (!(error instanceof FencepostError)) throw error;
  const outcome = error.definite && definiteCodes.includes(error.code) ? 'fail' : 'unknown';
  return { outcome, code: error.code, detail: error.message };
}

/** The record is missing or has another owner. */
export function notOwner(detail?: string): Reply<never> {
  return { outcome: 'fail', code: 'not-owner', ...(detail === undefined ? {} : { detail }) };
}
