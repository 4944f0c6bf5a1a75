import { FaultNotApplied } from '../../domain/errors.ts';

/** The error of a fault that changed nothing. */
export function notApplied(message: string, hint?: string): FaultNotApplied {
  const details = { code: 'fault-not-applied', definite: true };
  return new FaultNotApplied(message, hint === undefined ? details : { ...details, hint });
}
