import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { judgeChecklist } from '../../../../../src/release-gate/checklist/judge.ts';
import { folderFiles } from '../../../../../src/release-gate/commands/checklist/folder.ts';
import { evidenceOf } from '../../../../helpers/checklist.ts';

test('every application file and scenario beside a checklist in another folder is named', () => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-gate-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const app = (name: string, system: string) =>
    JSON.stringify({ version: 1, name, app: { command: 'true' }, lock: { system } });
  const texts = {
    'pay.yaml': app('pay', 'redis'),
    'refund.yml': app('refund', 'etcd'),
    'mail.json': app('mail', 'redis'),
    'typo.yaml': 'version: 1\napp: { comand: x }\nlock: {}\n',
    'application.yaml': 'app:\n  name: shop\nlock: {}\n',
    'package.json': '{ "name": "shop" }',
  };
  for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), text);
  mkdirSync(join(folder, 'scenarios'));
  copyFileSync('scenarios/paused-holder-resumes.yaml', join(folder, 'scenarios/paused.yaml'));
  const file = join(folder, 'fencepost.checklist.yaml');
  const { untestedFiles } = judgeChecklist(
    { file, service: 'pay', lock: { system: 'redis' }, points: new Map() },
    evidenceOf(folderFiles(file)),
  );
  expect(
    untestedFiles
      .filter((one) => one.file.includes(basename(folder)))
      .map((one) => basename(one.file)),
  ).toEqual(['mail.json', 'pay.yaml', 'refund.yml', 'typo.yaml', 'paused.yaml']);
});
