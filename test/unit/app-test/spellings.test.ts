/** Stored application files may use these other names of a key. */
import { expect, it } from 'vitest';
import { withUsualSpellings } from '../../../src/app-test/file/spellings.ts';

it.each([
  [{ prepare_inputs: 'db' }, { prepareInputs: ['db'] }],
  [{ 'prepare-inputs': ['db'] }, { prepareInputs: ['db'] }],
  [{ app: { envFile: '.env' } }, { app: { env_file: ['.env'] } }],
  [{ app: { 'env-file': ['.env'] } }, { app: { env_file: ['.env'] } }],
  [{ app: { environment: ['A=1'] } }, { app: { env: { A: '1' } } }],
  [{ app: { working_dir: 'server' } }, { app: { cwd: 'server' } }],
  [{ lock: { system: 'REDIS' } }, { lock: { system: 'redis' } }],
  [
    { invariants: [{ name: 'n', http: 'GET /a', body: 'b' }] },
    { invariants: [{ http: { name: 'n', request: 'GET /a', body: 'b' } }] },
  ],
])('reads %j', (written, usual) => {
  expect(withUsualSpellings(written, {})).toEqual(usual);
});
