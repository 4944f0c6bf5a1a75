/** Judges the tests of a checklist without its audit, as for a pull request. */
import type { Checklist, ChecklistReport, SourceResult } from '../model/checklist.ts';
import { caseEvidence } from './case-evidence.ts';
import { gatedFiles, withServices, type SavedEvidence } from './evidence.ts';
import { answerResult } from './sources.ts';

/**
 * The tests pass if every gated file has a current result, and none leaves a point failed or open.
 * @param report the result of the same checklist and evidence
 */
export function testsVerdict(
  checklist: Checklist,
  saved: SavedEvidence,
  { tested, untestedFiles }: ChecklistReport,
): ChecklistReport['verdict'] {
  const evidence = withServices(checklist, saved);
  const results = [...checklist.points].flatMap(([id, given]) => {
    const isSigned = given.answer && answerResult(given.answer, evidence.nowMs).state === 'ok';
    const { sources } = caseEvidence(id, given, evidence);
    return sources.filter(({ state }) => !(state === 'unknown' && isSigned === true));
  });
  const has = (...states: readonly SourceResult['state'][]): boolean =>
    results.some(({ state }) => states.includes(state));
  if (has('contradicted')) return 'failed';
  const lacksFile = gatedFiles(evidence.files, evidence).some(({ file }) =>
    untestedFiles.some((one) => one.file === file),
  );
  const isOpen = tested.length === 0 || lacksFile || has('missing', 'stale', 'unknown');
  return isOpen || !has('ok', 'tolerated') ? 'unanswered' : 'passed';
}
