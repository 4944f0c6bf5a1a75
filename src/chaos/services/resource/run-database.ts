/** The business database of an execution as a lock target: the `sql` column of the matrix. */
import type { Endpoint, Target, UrlScheme, TargetKind } from '../../../base/domain/target.ts';

export const runDatabaseScheme: UrlScheme = {
  kind: 'sql',
  name: 'sql+run',
  defaultPort: 0,
  options: [],
  internal: true,
};

export function runDatabaseAt(endpoint: Endpoint): Target {
  return {
    scheme: runDatabaseScheme,
    kind: runDatabaseScheme.kind,
    endpoints: [endpoint],
    tls: undefined,
    username: undefined,
    password: undefined,
    path: '',
    natMap: [],
    options: {},
  };
}

export function isRunDatabase(kind: TargetKind): boolean {
  return kind === runDatabaseScheme.kind;
}
