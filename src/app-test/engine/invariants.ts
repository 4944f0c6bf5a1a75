/** Checks the invariants of an application file. */
import { namesInSql } from '../../base/domain/sql/tokens.ts';
import type { RecordedViolation } from '../record/trial.ts';
import { amount } from '../../base/domain/amount.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import type { CustomCheckTime } from '../../locks/model/invariant-spec.ts';
import { stringToText } from '../../base/domain/text.ts';
import { countRequests, type UsualRequests } from './at-most-once.ts';
import type { RequestCount } from '../record/observation.ts';
import { repeatedRequests } from '../verdict/observations.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { Executor } from './executor.ts';
import { appInvariantName, customCheckOf, type Invariant } from '../file/schema.ts';
import { checkRequests, checkUrl } from './http-invariants.ts';
import { expand } from '../file/templates.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import {
  checkExit,
  checkOutput,
  checkSql,
  maxShownRows,
  maxValueChars,
  type CheckFailure,
  type Rows,
} from '../../chaos/custom-checks.ts';
import { runCommand } from '../instance/actions.ts';
import { redactor } from '../../base/domain/redactor.ts';

type Spec<Kind extends keyof Invariant> = NonNullable<Invariant[Kind]>;

/** For a run without a fault: `checkFinishedWork`, and the `at-most-once` invariants. @throws {Inconclusive} */
export async function checkFinalState(
  executor: Executor,
  usual: UsualRequests,
): Promise<readonly Violation[]> {
  const failed = await checkFinishedWork(executor);
  return [
    ...failed,
    ...requestCounts(executor, usual).flatMap((one) => repeatedRequests(one) ?? []),
  ];
}

/** Stops the instances, which must have finished, and runs the `after` checks. @throws {Inconclusive} */
export async function checkFinishedWork(executor: Executor): Promise<readonly Violation[]> {
  const { testbed, tracker, instances } = executor;
  await executor.stop(true);
  await tracker.refresh();
  // A service that loops was stopped wherever it was.
  for (const { name } of executor.completion.traits.isUnprompted ? [] : instances)
    if (!tracker.isAbandonedBy(name)) tracker.checkExpiry(name, 'had finished');
  return checkInvariants(testbed, 'after');
}

/** One for each `at-most-once` invariant. */
export function requestCounts(
  { testbed, exchanges }: Executor,
  usual: UsualRequests,
): readonly RequestCount[] {
  return testbed.file.invariants.flatMap(({ 'at-most-once': spec }) =>
    spec === undefined ? [] : countRequests(spec, exchanges, usual),
  );
}

/** Checks the `sql`, `command` and `http` invariants that apply at this time. @throws {Inconclusive} */
export async function checkInvariants(
  testbed: Testbed,
  time: CustomCheckTime,
): Promise<readonly Violation[]> {
  const due = testbed.file.invariants.filter((one) => customCheckOf(one)?.when.includes(time));
  const violations: RecordedViolation[] = [];
  for (const one of due.filter((invariant) => !asksService(invariant)))
    violations.push(...violationsOf(one, await failureOf(testbed, one)));
  // A new instance may write when it starts, so it comes last.
  const asking = due.filter(asksService);
  const failures = await checkRequests(
    testbed,
    asking.flatMap(({ http }) => http ?? []),
  );
  return [...violations, ...asking.flatMap((one, index) => violationsOf(one, failures[index]))];
}

function asksService({ http }: Invariant): boolean {
  return http?.request !== undefined;
}

/** @throws {Inconclusive} */
function violationsOf(invariant: Invariant, failure: CheckFailure): readonly RecordedViolation[] {
  if (failure === undefined) return [];
  const { sql, command } = invariant;
  const name = appInvariantName(invariant);
  const { verdict, note, ...shown } = failure;
  if (verdict === 'inconclusive') throw unchecked(name, note);
  return [
    {
      invariant: name,
      kind: sql ? 'sql' : command ? 'command' : 'http',
      detail: note,
      ...shown,
      ...(sql && { names: [...namesInSql(sql.query ?? '')] }),
    },
  ];
}

function unchecked(name: string, cause: string): Inconclusive {
  return new Inconclusive(
    'invariant-unchecked',
    `cannot check invariant ${name}: ${cause}`,
    'Correct the query, command or request of the invariant, and check that its server is running.',
  );
}

async function failureOf(
  testbed: Testbed,
  { sql, command, http }: Invariant,
): Promise<CheckFailure> {
  if (sql !== undefined) return sqlFailure(testbed, sql);
  return command === undefined ? http && checkUrl(testbed, http) : commandFailure(testbed, command);
}

async function sqlFailure({ services }: Testbed, spec: Spec<'sql'>): Promise<CheckFailure> {
  const sql = services.get(spec.on)?.sql;
  if (sql === undefined) throw unchecked(spec.name, `"${spec.on}" is not a database`);
  const read = (): Promise<Rows> => sql.query(spec.query ?? '');
  // The database may print a boolean as `t` or `f`.
  const values = [spec.value, spec.value?.replace(/^(t)rue$|^(f)alse$/, '$1$2') ?? spec.value];
  const safe = (text: string): string => stringToText(text.slice(0, maxValueChars));
  return checkSql(read, { rows: spec.rows, values }, (found) => {
    const rows = found
      .slice(0, maxShownRows)
      .map((row) =>
        Object.fromEntries(
          Object.entries(redactor.row(row, spec.query ?? '')).map(([column, value]) => [
            safe(column),
            value && safe(value),
          ]),
        ),
      );
    const [first] = Object.values(rows[0] ?? {});
    const actual =
      spec.rows !== undefined || first === undefined ? amount(found.length, 'row') : String(first);
    const [column = ''] = Object.keys(found[0] ?? {});
    const expected =
      spec.rows ?? `the value ${redactor.cell(column, String(spec.value), spec.query)}`;
    return { note: `the query returned ${actual}, expected ${expected}`, rows };
  });
}

async function commandFailure(
  testbed: Testbed,
  { run, exit, value }: Spec<'command'>,
): Promise<CheckFailure> {
  const { variables } = testbed;
  const result = await runCommand(testbed, run, { variables, timeoutMs: testbed.file.app.timeout });
  const failure = checkExit(result, exit);
  if (failure !== undefined || value === undefined) return failure;
  return checkOutput(result.stdout, expand(value, variables), testbed.redact);
}
