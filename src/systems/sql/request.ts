/** Describes the request that carries some SQL statements. */
import type { WireRequest } from '../../proxy/wire.ts';
import { isSetup } from './session-setup.ts';
import { isReadOnly, isTransactional } from './statement.ts';

/** @param statements normalized; none for a control request */
export function describeStatements(statements: readonly string[]): WireRequest {
  const text = [...new Set(statements)].join('; ');
  if (text === '') return { text, effect: 'control' };
  return {
    text,
    effect: statements.every(isReadOnly) ? 'read' : 'write',
    transactional: statements.every(isTransactional),
    setup: isSetup(text),
  };
}
