/** Runs the custom checks of a scenario before the first step, after each step, and at the end. */
import { execFile } from 'node:child_process';
import { amount } from '../../base/domain/amount.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type {
  InvariantSpec,
  CustomCheck,
  CustomCheckTime,
} from '../../locks/model/invariant-spec.ts';
import { systemReason } from '../../base/domain/errors.ts';
import { stringToText } from '../../base/domain/text.ts';
import type { CheckResult } from '../../chaos/model/verdict.ts';
import { rowText } from '../../chaos/model/row-text.ts';
import {
  checkExit,
  checkHttp,
  checkSql,
  checkTimeoutMs,
  type CommandOutcome,
  type Rows,
  type CheckFailure,
} from '../../chaos/custom-checks.ts';
import { offendingRows } from './offending-rows.ts';
import { redactor } from '../../base/domain/redactor.ts';
import { quoteOutput } from '../../base/domain/quoted-output.ts';

export interface CustomCheckContext {
  /** One read-only statement on the run's own database. */
  readonly query: (sql: string) => Promise<Rows>;
  /** While a worker keeps readers out, a `during` check would only wait for it. */
  readonly isLocked?: (() => Promise<boolean>) | undefined;
  /** Added to the environment that a command inherits. */
  readonly env: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
}

interface Tally {
  runs: number;
  /** The first failure with each verdict. */
  violated?: CheckFailure;
  inconclusive?: CheckFailure;
}

type CustomCheckSpec = InvariantSpec & { readonly probe: CustomCheck };

export class CustomChecks {
  readonly #specs: readonly CustomCheckSpec[];
  readonly #context: CustomCheckContext;
  readonly #tallies = new Map<string, Tally>();

  constructor({ invariants, reportOnly }: Scenario, context: CustomCheckContext) {
    this.#specs = [...invariants, ...reportOnly].filter(isCustomCheck);
    this.#context = context;
    for (const { name } of this.#specs) this.#tallies.set(name, { runs: 0 });
  }

  /** The checks that fail before the first step. */
  async initialFailures(): Promise<readonly { readonly name: string; readonly note: string }[]> {
    const answers = await this.#queryAll(this.dueAt('before'));
    return answers.flatMap(({ name, answer }) => (answer ? [{ name, note: answer.note }] : []));
  }

  /** The same as messages. */
  async steadyState(): Promise<readonly string[]> {
    return (await this.initialFailures()).map(
      ({ name, note }) => `a check failed before any fault was injected: ${name}: ${note}`,
    );
  }

  /** @param where `after step B-acquire`, `at the end` */
  async run(when: 'during' | 'after', where: string): Promise<void> {
    const due = this.dueAt(when);
    await this.runNamed(when === 'during' ? await this.readable(due) : due, where);
  }

  /** `names`, or none while a check would only wait for a worker. */
  async readable(names: readonly string[]): Promise<readonly string[]> {
    return names.length > 0 && (await this.#context.isLocked?.()) === true ? [] : names;
  }

  dueAt(when: CustomCheckTime): readonly string[] {
    return this.#specs.filter(({ probe }) => probe.when.includes(when)).map(({ name }) => name);
  }

  /** Those of `names` that pass now. This does not count towards the results. */
  async satisfied(names: readonly string[]): Promise<readonly string[]> {
    return (await this.#queryAll(names)).flatMap(({ name, answer }) => (answer ? [] : name));
  }

  /** @returns those that are violated */
  async runNamed(names: readonly string[], where: string): Promise<readonly string[]> {
    const answers = await this.#queryAll(names);
    for (const { name, answer } of answers) {
      const tally = this.#tallies.get(name);
      if (tally === undefined) continue;
      tally.runs += 1;
      if (answer) tally[answer.verdict] ??= { ...answer, note: `${where}: ${answer.note}` };
    }
    return answers.flatMap(({ name, answer }) => (answer?.verdict === 'violated' ? name : []));
  }

  results(): readonly CheckResult[] {
    return [...this.#tallies].map(([invariant, { runs, violated, inconclusive }]) => {
      const about = { invariant, witness: [], exercised: runs };
      const failure = violated ?? inconclusive;
      if (failure !== undefined) return { ...about, ...failure };
      const note =
        runs === 0
          ? 'this custom check did not run during or after the scenario steps'
          : `the custom check passed every time (${runs} of ${runs})`;
      return { ...about, verdict: runs === 0 ? 'not-exercised' : 'held', note };
    });
  }

  #queryAll(names: readonly string[]): Promise<readonly { name: string; answer: CheckFailure }[]> {
    const due = this.#specs.filter(({ name }) => names.includes(name));
    return Promise.all(
      due.map(async ({ name, probe }) => ({ name, answer: await queryOne(probe, this.#context) })),
    );
  }
}

/** Custom invariants have no built-in checker and cannot be evaluated from a history. */
export function isCustomCheck(spec: InvariantSpec): spec is CustomCheckSpec {
  return spec.probe !== undefined;
}

async function queryOne(check: CustomCheck, context: CustomCheckContext): Promise<CheckFailure> {
  if (check.kind === 'http') return checkHttp(check.url, check.status, context.signal);
  if (check.kind === 'command') return checkExit(await runCommand(check, context), check.exit);
  const { query, rows, value } = check;
  const read = (): Promise<Rows> => context.query(query);
  return checkSql(read, { rows, values: [value] }, async (found) => {
    if (rows === undefined) {
      const [column = '', first] = Object.entries(redactor.row(found[0] ?? {}, query))[0] ?? [];
      const actual = found[0] === undefined ? 'no row' : shown(first);
      const expected = shown(value && redactor.cell(column, value, query));
      return { note: `the query returned ${actual}, not ${expected}` };
    }
    const offending = await offendingRows(query, found, context.query);
    const first = offending.map((row) => redactor.row(row, query));
    const values = first.length === 0 ? '' : ` (${first.map(rowText).join('; ')})`;
    const note = `the query returned ${amount(found.length, 'row')}, not ${rows}${values}`;
    return { note, rows: first };
  });
}

function runCommand(
  { run, exit, folder }: CustomCheck & { kind: 'command' },
  { env, signal }: CustomCheckContext,
): Promise<CommandOutcome> {
  const [file, ...args] = run;
  const options = {
    cwd: folder,
    env: { ...process.env, ...env },
    timeout: checkTimeoutMs,
    killSignal: 'SIGKILL',
    signal,
  } as const;
  redactor.addCommand(run.join(' '), options.env);
  return new Promise((resolve) => {
    execFile(file, args, options, (error, _stdout, stderr) => {
      const code = error === null ? 0 : error.code;
      if (typeof code === 'number')
        resolve({ exitCode: code, summary: `exit ${code}, not ${exit}${lastLine(stderr)}` });
      else resolve({ exitCode: undefined, summary: whyEnded(file, error) });
    });
  });
}

function whyEnded(file: string, error: Error | null): string {
  if (error !== null && 'syscall' in error) return `cannot start "${file}": ${systemReason(error)}`;
  const ended = error !== null && 'killed' in error && error.killed === true;
  return ended
    ? `${file} ended after ${checkTimeoutMs} ms, killed`
    : `${file} ended ${quoteOutput(stringToText(redactor.command(error?.message ?? 'without a code')))}`;
}

function lastLine(stderr: string): string {
  const line = redactor.text(stderr).trim().split('\n').at(-1) ?? '';
  return line === '' ? '' : ` ${quoteOutput(stringToText(line.slice(0, 200)))}`;
}

function shown(value: string | null | undefined): string {
  return value === null || value === undefined ? 'null' : `"${stringToText(value)}"`;
}
