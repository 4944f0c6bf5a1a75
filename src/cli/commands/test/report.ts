/** Saves and renders the report of a `test`. */
import { writeRunFile } from '../../../chaos/store/run-folder.ts';
import { sealAppReport } from '../../../chaos/store/run-seal.ts';
import type { AppReport } from '../../../domain/run/app-report.ts';
import { appDocument } from '../../../reports/app/document.ts';
import { appTestResults } from '../../../reports/app/junit.ts';
import { appSarif, hasLocation } from '../../../reports/app/sarif.ts';
import { renderAppTerminal } from '../../../reports/app/terminal.ts';
import { reportText, type ReportForms } from '../../runs/report-output.ts';
import type { Publication } from '../report/files.ts';

export function testForms(report: AppReport): ReportForms {
  return {
    terminal: (paint, columns, verbose) => renderAppTerminal(report, paint, columns, verbose),
    json: () => sealAppReport(report),
    testResults: () => appTestResults(report),
    document: () => appDocument(report),
    sarif: () => appSarif(report),
  };
}

export function testPublication(report: AppReport, folder: string): Publication {
  const forms = testForms(report);
  const source = report.origin?.source;
  return {
    folder,
    exitCode: report.exitCode,
    sources: source === undefined ? [] : [source],
    hasSarif: hasLocation(report),
    save() {
      writeRunFile(folder, 'run.json', reportText(forms, 'json'));
    },
    forms: () => forms,
  };
}
