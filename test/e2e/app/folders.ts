/** The application file of folders.js, which is the same for the lab and for live servers. */
import { fixture } from '../../helpers/app-harness.ts';

/** `prepare` adds one name, and each instance another. */
export function folders(variants = '', { lock = {}, ...rest }: Record<string, object> = {}) {
  const seed = Buffer.from('seed').toString('base64');
  return {
    version: 1,
    name: 'folders',
    app: {
      command: [process.execPath, fixture('folders.js'), ...variants.split(' ')],
      mode: 'service',
      env: { PRIMARY: '${lock.primary}', HOST_LIST: '${lock.hostList}', PORT: '${port}' },
      trigger: 'POST /files',
    },
    lock,
    faults: ['pause'],
    prepare: [['redis-cli', '-u', 'redis://${lock.primary}', 'SET', 'folder:1', seed]],
    invariants: [{ name: 'both-added', http: 'GET /files', json: '$.count', body: 3 }],
    ...rest,
  };
}
