/** A scenario passes only if it is shown to be able to fail. */
import type { ControlReport, ExecutionReport } from '../model/run-report.ts';

/** Returns the reasons why the controls do not prove that a violation would be detected. */
export function controlProblems(
  main: ExecutionReport | undefined,
  controls: readonly ControlReport[],
): readonly string[] {
  const broken = controls
    .filter(({ result }) => !['went-red', 'not-needed', 'prevented'].includes(result))
    .map(({ mutate, result, note }) => `control ${mutate} ${controlWords[result]}: ${note}`);
  const red = controls.some(({ result }) => result === 'went-red' || result === 'not-needed');
  // A violation in the main execution also proves detection.
  const seen = main?.invariants.some(
    ({ verdict, expected, reportOnly }) =>
      verdict === 'violated' && (expected === 'violated' || !reportOnly),
  );
  if (red || seen === true || broken.length > 0 || main?.protection !== undefined) return broken;
  return [
    'no control run (the scenario with one protection removed) failed as expected, so it is unknown whether a violation would be detected',
  ];
}

/** The display text of each control result. */
const controlWords: Readonly<Record<ControlReport['result'], string>> = {
  'went-red': 'failed as expected',
  'not-needed': 'violated nothing',
  'stayed-green': 'did not fail',
  prevented: 'prevented by design',
  'not-run': 'was not run',
  inconclusive: 'is inconclusive',
};
