import { constants, stat } from 'node:fs/promises';
import type { Check, CommonFacts } from '../../../src/locks/audit/check.ts';
import { commonChecks } from '../../../src/locks/audit/common.ts';
import type { AuditSuite } from '../../../src/locks/audit/suite.ts';
import { known } from '../../../src/base/domain/known.ts';
import { stringToText } from '../../../src/base/domain/text.ts';
import { writeAccess, type FileBackend } from './backend.ts';

interface FolderFacts extends CommonFacts {
  readonly mode: number;
}

const privateFolder: Check<FolderFacts> = {
  id: 'F01',
  title: 'folder permissions',
  severity: 'high',
  reads: ['stat'],
  why: 'any user who can write to the folder can interfere with its locks',
  fix: 'chmod o-w FOLDER',
  judge: ({ server: { mode } }) => ({
    state: (mode & constants.S_IWOTH) === 0 ? 'pass' : 'fail',
    found: `mode ${mode.toString(8)}`,
    wanted: 'no write access for other users',
    evidence: [{ command: 'stat', value: mode.toString(8) }],
  }),
};

export const suite: AuditSuite<FileBackend, FolderFacts> = {
  kinds: ['files'],
  read: async ({ kind, folder }) => ({
    kind,
    server: folder,
    at: new Date().toISOString(),
    account: known(stringToText(`uid ${String(process.getuid?.())}`)),
    mayWrite: known((await writeAccess(folder)).can),
    mode: (await stat(folder)).mode & 0o777,
  }),
  checks: [privateFolder, ...commonChecks({ account: 'getuid', rights: 'access' })],
  checklist: { isolation: ['F01'] },
};
