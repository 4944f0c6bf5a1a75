/** Reads and checks a history file. A large one uses a thread for each processor. */
import { judgeTable, type JudgeOptions } from './invariants/judge.ts';
import type { ParsedHistory } from './format/parse-history.ts';
import type { InvariantSpec } from '../domain/run/scenario.ts';
import type { CheckResult } from '../domain/run/verdict.ts';
import { untilAborted } from '../domain/waiting.ts';
import type { Crew } from './threads/crew.ts';
import { isLarge } from './format/history-files.ts';
import { judgeInParts } from './threads/judge-parts.ts';
import { readInParts } from './threads/read-parts.ts';

/**
 * @param file `-` is stdin @param name of the file in messages
 * @throws {UsageError} `unreadable-history` @throws {InputFileError} a malformed history
 * @throws {Interrupted} the signal came before the end
 */
export async function loadHistory(
  file: string,
  name: string,
  signal: AbortSignal,
  crew: Crew | undefined,
): Promise<ParsedHistory> {
  const parallel = crew !== undefined && isLarge(file);
  const history = parallel ? await untilAborted(readInParts(file, crew), signal) : undefined;
  return history ?? (await import('./format/read-history.ts')).readHistory(file, name, signal);
}

/** The verdicts are the same with and without threads. @throws {Interrupted} */
export async function judgeHistory(
  history: ParsedHistory,
  invariants: readonly InvariantSpec[],
  options: JudgeOptions,
  signal: AbortSignal,
  crew: Crew | undefined,
): Promise<readonly CheckResult[]> {
  if (crew === undefined) return judgeTable(history, invariants, options);
  return untilAborted(judgeInParts(history, invariants, options, crew), signal);
}
