/** Renders check descriptions for `audit --list` and `audit explain`. */
import { schemaVersion, toJsonText } from '../../base/platform/terminal/json.ts';
import type { CheckDescription } from '../../locks/model/audit/audit-report.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { versionWord, type Threshold } from '../../locks/model/audit/profile.ts';
import { renderTable } from '../../base/platform/terminal/table.ts';
import { withInstalledPages } from '../../base/platform/package-files.ts';

/** The output of `--list`. */
export function checkList(checks: readonly CheckDescription[], output: string): string {
  if (output === 'json') {
    const listed = checks.map(({ id, severity, title, reads }) => ({ id, severity, title, reads }));
    return toJsonText({ schemaVersion, checks: listed });
  }
  return renderTable([
    ['ID', 'SEVERITY', 'CHECK', 'READS'],
    ...checks.map(({ id, severity, title, reads }) => [id, severity, title, reads.join('; ')]),
  ]).join('\n');
}

/** The lines of `audit explain`. */
export function explainCheck(check: CheckDescription): readonly string[] {
  const { id, title, severity, thresholds = [], weights } = check;
  const milder = Object.entries(weights ?? {}).map(([purpose, as]) => `${as} for ${purpose}`);
  const moved = thresholds.map((one) => `${one.name}: ${thresholdText(one)} (${one.about})`);
  return [
    `${id}   ${title}   ${severity}`,
    `  why    ${check.why}`,
    `  reads  ${check.reads.join('; ')}`,
    `  fix    ${withInstalledPages(check.fix)}`,
    ...(weights === undefined
      ? []
      : [`  severity by lock purpose, from --profile: ${milder.join(', ')}, else ${severity}`]),
    ...(moved.length === 0
      ? []
      : [`  thresholds, configurable with --profile: ${moved.join('; ')}`]),
  ];
}

function thresholdText({ unit, value }: Threshold): string {
  if (unit === 'duration') return formatDuration(value);
  if (unit === 'version') return versionWord(value);
  return unit === 'share' ? `${Math.round(value * 100)}%` : String(value);
}
