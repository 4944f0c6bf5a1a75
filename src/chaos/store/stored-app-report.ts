/** `run.json` of an application test. Its digest detects damage and accidental edits. */
import { join } from 'node:path';
import type { AppReport } from '../../domain/run/app-report.ts';
import { EvidenceLost } from '../../domain/errors.ts';
import { sha256 } from './run-seal.ts';

type SealedAppReport = AppReport & { readonly seal?: { readonly report: string } };

export function sealAppReport(report: AppReport): SealedAppReport {
  return { ...report, seal: { report: sha256(JSON.stringify(report)) } };
}

/** `unsealAppReport` verifies the other fields. */
export function isAppReport(json: unknown): json is SealedAppReport {
  if (typeof json !== 'object' || json === null) return false;
  return (
    'kind' in json &&
    json.kind === 'application' &&
    'schemaVersion' in json &&
    json.schemaVersion === 1
  );
}

/** @throws {EvidenceLost} `run-changed` */
export function unsealAppReport({ seal, ...report }: SealedAppReport, folder: string): AppReport {
  if (seal?.report === sha256(JSON.stringify(report))) return report;
  throw new EvidenceLost(`${join(folder, 'run.json')} was changed after the test ended`, {
    code: 'run-changed',
    hint: 'Restore the file, or run the test again.',
  });
}
