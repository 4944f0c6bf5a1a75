/**
 * Asks the user's own invariants: before anything is done (then the target must be well, or nothing
 * is), after each step, and at the end, when workers are gone and the ledger has been read. What cannot be
 * asked is inconclusive, never held.
 */
import { execFile } from 'node:child_process';
import { FencepostError } from '../../domain/errors.ts';
import type {
  InvariantSpec,
  CustomCheck,
  CustomCheckTime,
  Scenario,
} from '../../domain/run/scenario.ts';
import { stringToText } from '../../domain/text.ts';
import type { CheckResult } from '../../domain/run/verdict.ts';

export interface CustomCheckContext {
  /** One read-only statement on the run's own database. */
  readonly query: (sql: string) => Promise<readonly Readonly<Record<string, string | null>>[]>;
  /** What a command finds in its environment, besides that of this program. */
  readonly env: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
}

const timeoutMs = 10_000;

/** `undefined`: as it must be. */
type Answer =
  | undefined
  | { readonly kind: 'wrong'; readonly note: string }
  | { readonly kind: 'unasked'; readonly note: string };

interface Tally {
  requested: number;
  wrong: string | undefined;
  unasked: string | undefined;
}

type CustomCheckSpec = InvariantSpec & { readonly probe: CustomCheck };

export class CustomChecks {
  readonly #specs: readonly CustomCheckSpec[];
  readonly #context: CustomCheckContext;
  readonly #tallies = new Map<string, Tally>();

  constructor({ invariants, reportOnly }: Scenario, context: CustomCheckContext) {
    this.#specs = [...invariants, ...reportOnly].filter(isCustomCheck);
    this.#context = context;
    for (const { name } of this.#specs) {
      this.#tallies.set(name, { requested: 0, wrong: undefined, unasked: undefined });
    }
  }

  /** Why the target was not well before anything was done; empty when it was. */
  async steadyState(): Promise<readonly string[]> {
    const answers = await this.#queryAll('before');
    return answers.flatMap(({ name, answer }) =>
      answer === undefined ? [] : [`no steady state: ${name}: ${answer.note}`],
    );
  }

  /** @param where `after step B-acquire`, `at the end` */
  async request(when: 'during' | 'after', where: string): Promise<void> {
    for (const { name, answer } of await this.#queryAll(when)) {
      const tally = this.#tallies.get(name);
      if (tally === undefined) continue;
      tally.requested += 1;
      if (answer?.kind === 'wrong') tally.wrong ??= `${where}: ${answer.note}`;
      if (answer?.kind === 'unasked') tally.unasked ??= `${where}: ${answer.note}`;
    }
  }

  results(): readonly CheckResult[] {
    return [...this.#tallies].map(([invariant, { requested, wrong, unasked }]) => {
      const about = { invariant, witness: [], exercised: requested };
      if (wrong !== undefined) return { ...about, verdict: 'violated', note: wrong };
      if (unasked !== undefined) return { ...about, verdict: 'inconclusive', note: unasked };
      return requested === 0
        ? { ...about, verdict: 'not-exercised', note: 'it was not asked after anything was done' }
        : { ...about, verdict: 'held', note: `asked ${requested}x, as it must be each time` };
    });
  }

  async #queryAll(when: CustomCheckTime): Promise<readonly { name: string; answer: Answer }[]> {
    const due = this.#specs.filter(({ probe }) => probe.when.includes(when));
    return Promise.all(
      due.map(async ({ name, probe }) => ({ name, answer: await queryOne(probe, this.#context) })),
    );
  }
}

/** A user's own invariant: no checker knows it, and no history can be judged by it. */
export function isCustomCheck(spec: InvariantSpec): spec is CustomCheckSpec {
  return spec.probe !== undefined;
}

function queryOne(probe: CustomCheck, context: CustomCheckContext): Promise<Answer> {
  if (probe.kind === 'sql') return querySql(probe, context);
  return probe.kind === 'command' ? runCommand(probe, context) : queryHttp(probe, context);
}

async function querySql(
  { query, rows, value }: CustomCheck & { kind: 'sql' },
  context: CustomCheckContext,
): Promise<Answer> {
  try {
    const found = await context.query(query);
    if (rows !== undefined) {
      return found.length === rows ? undefined : wrong(`${found.length} rows, not ${rows}`);
    }
    const [first] = found;
    if (first === undefined) return wrong(`no row, not ${shown(value)}`);
    const got = Object.values(first)[0];
    return got === value ? undefined : wrong(`${shown(got)}, not ${shown(value)}`);
  } catch (error) {
    if (error instanceof FencepostError) return unasked(error.message);
    throw error;
  }
}

function runCommand(
  { run, exit, folder }: CustomCheck & { kind: 'command' },
  { env, signal }: CustomCheckContext,
): Promise<Answer> {
  const [file, ...args] = run;
  const options = {
    cwd: folder,
    env: { ...process.env, ...env },
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
    signal,
  } as const;
  return new Promise((resolve) => {
    execFile(file, args, options, (error, _stdout, stderr) => {
      const code = error === null ? 0 : error.code;
      if (code === exit) resolve(undefined);
      else if (typeof code !== 'number') resolve(unasked(`${file} ended ${whyEnded(error)}`));
      else resolve(wrong(`exit ${code}, not ${exit}${lastLine(stderr)}`));
    });
  });
}

function whyEnded(error: Error | null): string {
  const ended = error !== null && 'killed' in error && error.killed === true;
  return ended ? `after ${timeoutMs} ms, killed` : stringToText(error?.message ?? 'without a code');
}

function lastLine(stderr: string): string {
  const line = stderr.trim().split('\n').at(-1) ?? '';
  return line === '' ? '' : ` (${stringToText(line.slice(0, 200))})`;
}

export async function queryHttp(
  { url, status }: CustomCheck & { kind: 'http' },
  context: Pick<CustomCheckContext, 'signal'>,
): Promise<Answer> {
  const { origin, pathname } = new URL(url);
  try {
    const signal = AbortSignal.any([context.signal, AbortSignal.timeout(timeoutMs)]);
    const reply = await fetch(url, { redirect: 'manual', signal });
    await reply.body?.cancel();
    return reply.status === status ? undefined : wrong(`status ${reply.status}, not ${status}`);
  } catch (error) {
    const { cause } = error instanceof Error ? error : {};
    const why = cause instanceof Error ? cause.message : 'no answer in time';
    return unasked(`${origin}${pathname}: ${stringToText(why)}`);
  }
}

function wrong(note: string): Answer {
  return { kind: 'wrong', note };
}

function unasked(note: string): Answer {
  return { kind: 'unasked', note };
}

function shown(value: string | null | undefined): string {
  return value === null || value === undefined ? 'null' : `"${stringToText(value)}"`;
}
