/** Adds the user's statements to the report of an execution. Pure. */
import type { ExecutionReport, InvariantReport } from '../../chaos/model/run-report.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type { StatementReport } from '../../chaos/model/sql-work.ts';
import { adviceFor, type ViolationFacts } from '../work/advice.ts';
import type { CompiledWork } from '../work/compile.ts';
import { coded, withProblems } from './problems.ts';
import type { Performed } from './step-runner.ts';
import { statementFailures } from '../work/replayer.ts';

export function withStatements(
  report: ExecutionReport,
  { generated, invariants: specs }: Scenario,
  work: CompiledWork,
  statements: readonly StatementReport[],
  performed: readonly Performed[],
): ExecutionReport {
  const errors = statementFailures(statements);
  const isUnanswered = (id: string): boolean =>
    performed.some(
      ({ step, result }) =>
        step.id === id && step.kind === 'business' && result.outcome === 'unknown',
    );
  const isCutShort =
    errors.length > 0 ||
    report.steps.some(
      ({ id, status }) => status === 'not-reached' || (status === 'mismatch' && isUnanswered(id)),
    );
  const isCustom = ({ invariant }: InvariantReport): boolean =>
    specs.some(({ name, probe }) => name === invariant && probe !== undefined);
  const invariants = report.invariants.map((one): InvariantReport => {
    // The data of half-done work says nothing about the situation that the scenario describes.
    if (isCustom(one) && isCutShort)
      return { ...one, verdict: 'inconclusive', note: `the work did not finish; ${one.note}` };
    const isOptional = one.verdict === 'not-exercised' && generated?.exercisesAll === false;
    return isOptional ? { ...one, reportOnly: true } : one;
  });
  const isViolated = invariants
    .filter(isCustom)
    .some(({ verdict, expected }) => verdict === 'violated' && expected !== verdict);
  const advice = isViolated
    ? adviceFor(work, statements, violationFacts(report, statements, performed))
    : undefined;
  const needed = work.operations.map(
    ({ items }) => (items.flat().find(({ writes }) => writes) ?? items[0]?.[0])?.label,
  );
  // A generated scenario may end with a crash. `prepareWork` requires accepted work instead.
  const isAccepted =
    generated !== undefined ||
    statements.some(
      ({ statement, outcome }) => needed.includes(statement) && outcome === 'committed',
    );
  const grants = performed.flatMap(({ step, result }) =>
    step.kind === 'acquire' && result.outcome === 'ok'
      ? { worker: step.worker, fence: result.fence ?? null }
      : [],
  );
  return withProblems({ ...report, invariants, statements, grants, advice }, [
    ...coded('step-failed', errors),
    ...coded('not-exercised', isAccepted ? [] : ['no worker committed a write']),
  ]);
}

function violationFacts(
  { faults }: ExecutionReport,
  statements: readonly StatementReport[],
  performed: readonly Performed[],
): ViolationFacts {
  const turns = statements.filter(({ worker }, at) => worker !== statements[at - 1]?.worker);
  // The statements do not show that a holder stopped inside a transaction.
  const wasLeftOpen = performed.some(
    ({ step }) => step.kind === 'business' && /\d[a-z]$/.test(step.value ?? ''),
  );
  return {
    crashed: faults.find(({ fault }) => fault === 'crash')?.target,
    overlapped: wasLeftOpen || turns.length > new Set(turns.map(({ worker }) => worker)).size,
    isTimed: false,
  };
}
