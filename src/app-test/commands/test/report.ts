/** Saves and renders the report of a `test`. */
import { writeRunFile } from '../../../chaos/store/run-folder.ts';
import { sealAppReport } from '../../../chaos/store/run-seal.ts';
import type { AppReport } from '../../../chaos/model/app-report.ts';
import { appDocument } from '../../reports/document.ts';
import { appTestResults } from '../../reports/junit.ts';
import { appSarif, hasLocation } from '../../reports/sarif.ts';
import { renderAppTerminal } from '../../reports/terminal.ts';
import { reportText, type ReportForms } from '../../../cli/runs/report-output.ts';
import type { Publication } from '../../../cli/runs/report-files.ts';
import { withoutOutput } from '../../../base/domain/quoted-output.ts';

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
  const forms = testForms(withoutOutput(report));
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
    printedForms: () => testForms(report),
  };
}
