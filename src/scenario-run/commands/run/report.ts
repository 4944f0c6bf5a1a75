/** Saves and renders the report of a `run`. */
import { writeRunReport, type FinishedRun } from '../../../chaos/store/run-folder.ts';
import { pictureOfExecution } from '../../timeline/run-pictures.ts';
import { hideLateSecrets } from '../../../chaos/store/late-secrets.ts';
import { sealRun } from '../../../chaos/store/run-seal.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import { isCoreRun } from '../../../chaos/model/core.ts';
import type { RunReport } from '../../../chaos/model/run-report.ts';
import { renderCore } from '../../reports/core-terminal.ts';
import { runDocument } from '../../reports/document.ts';
import { runTestResults } from '../../reports/junit.ts';
import { renderRun } from '../../reports/terminal.ts';
import type { ReportForms } from '../../../cli/runs/report-output.ts';
import type { Publication } from '../../../cli/runs/report-files.ts';
import { redactor } from '../../../base/domain/redactor.ts';
import { withoutOutput } from '../../../base/domain/quoted-output.ts';

export function runForms({ folder, report }: FinishedRun): ReportForms {
  return {
    terminal(paint, columns, verbose) {
      const render = isCoreRun(report) && !verbose ? renderCore : renderRun;
      return `${render(report, paint, columns).join('\n')}\n`;
    },
    json: () => report,
    testResults: () => runTestResults(report),
    document: () => runDocument(report, (execution) => pictureOfExecution(folder, execution)),
    sarif() {
      throw new UsageError('-o sarif requires a run of `fencepost test`', {
        code: 'bad-option',
        hint: 'for a run of scenarios, use -o junit',
      });
    },
  };
}

export function runPublication(whole: RunReport, folder: string): Publication {
  const report = redactor.report(whole);
  let saved = withoutOutput(report);
  return {
    folder,
    exitCode: report.exitCode,
    sources: Object.values(report.sources ?? {}),
    hasSarif: false,
    save() {
      hideLateSecrets(folder);
      saved = sealRun(folder, saved);
      writeRunReport(folder, saved);
    },
    forms: () => runForms({ folder, report: saved }),
    printedForms: () => runForms({ folder, report: { ...report, seal: saved.seal } }),
  };
}
