/** Where the release log is stored. */
import { join } from 'node:path';
import { homeFolder } from '../../base/platform/user.ts';

/** Returns the default log path, following the XDG specification. */
export function auditLogFile(env: Readonly<Record<string, string | undefined>>): string {
  const given = env['XDG_STATE_HOME'] ?? '';
  const state = given === '' ? join(homeFolder(), '.local', 'state') : given;
  return join(state, 'fencepost', 'releases.jsonl');
}
