/**
 * Stores summaries in the folder FILE.summary, one for each target and pattern. A checksum replaces
 * validation, which would take longer than a listing. No text of a summary is printed.
 */
import { mkdir, readdir, readFile, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { systemCode } from '../../../base/domain/errors.ts';
import { withoutAccount } from '../../../locks/lineage.ts';
import { digest } from './keys.ts';
import type { Summary } from './summary.ts';

const maxBytes = 16 * 1024 * 1024;

export function summaryFile(recording: string, target: string, pattern = '*'): string {
  return join(`${recording}.summary`, `${digest(`${withoutAccount(target)}\n${pattern}`)}.jsonl`);
}

export async function summaryFiles(recording: string): Promise<readonly string[]> {
  const folder = `${recording}.summary`;
  const names = await readdir(folder).catch((error: unknown) => {
    if (systemCode(error, '') === 'ENOENT') return [];
    throw error;
  });
  return names.filter((name) => name.endsWith('.jsonl')).map((name) => join(folder, name));
}

/** Undefined if the file is damaged, or has another version. */
export async function readSummary(file: string): Promise<Summary | undefined> {
  const facts = await stat(file);
  if (!facts.isFile() || facts.size > maxBytes) return undefined;
  const [header, body = ''] = (await readFile(file, 'utf8')).split('\n', 2);
  return header === headerOf(body) ? (JSON.parse(body) as Summary) : undefined;
}

/** Whoever may read the recording may read the summary. Returns its length. */
export async function writeSummary(
  recording: string,
  file: string,
  summary: Summary,
): Promise<number> {
  const mode = await stat(recording).then(
    (facts) => facts.mode & 0o666,
    () => 0o600,
  );
  await mkdir(dirname(file)).catch((error: unknown) => {
    if (systemCode(error, '') !== 'EEXIST') throw error;
  });
  const body = JSON.stringify(summary);
  const { default: writeFileAtomic } = await import('write-file-atomic');
  await writeFileAtomic(file, `${headerOf(body)}\n${body}\n`, { mode, fsync: false });
  return body.length;
}

function headerOf(body: string): string {
  return JSON.stringify({ format: 'fencepost-summary', schemaVersion: 1, checksum: digest(body) });
}
