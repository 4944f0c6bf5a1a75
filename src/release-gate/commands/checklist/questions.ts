/** The prompts of the checklist: each open question beside its evidence, and the values that no flag gave. */
import writeFileAtomic from 'write-file-atomic';
import { withAnswers } from '../../checklist/draft.ts';
import { points } from '../../checklist/points.ts';
import type { ChecklistReport, Signature } from '../../model/checklist.ts';
import { observedLines } from '../../reports/checklist.ts';
import { evidenceText } from '../../reports/checklist-page.ts';
import { readText, maxYamlBytes } from '../../../base/platform/files/bounded-text.ts';
import { hang } from '../../../base/platform/terminal/width.ts';
import { oneLine } from '../../../base/reports/writers/terminal.ts';
import { noteOwnFile } from '../../../chaos/store/own-files.ts';
import type { Io } from '../../../cli/io.ts';
import { askLine } from '../../../cli/prompts.ts';
import { dayStartMs, normalDay } from '../../../base/domain/day.ts';
import { UsageError } from '../../../base/domain/errors.ts';

type Signer = Omit<Signature, 'points'>;

export interface GivenValues {
  readonly service?: string;
  readonly who?: string;
  readonly expires?: string;
}

export const minAnswerLength = 3;

/** Each answer is saved at once, so Ctrl-C loses none. */
export async function askOpenQuestions(
  { file, points: all }: ChecklistReport,
  io: Io,
): Promise<void> {
  const open = all.filter(({ sources }) => sources.some(({ needsAnswer }) => needsAnswer));
  let signer: Signer | undefined;
  for (const [at, point] of open.entries()) {
    const evidence = point.sources.filter(({ absent, state }) => !absent && state !== 'idle');
    const facts = [...observedLines(point), ...evidence.map(evidenceText)];
    const lines = [
      `Question ${point.number} (${at + 1} of ${open.length} open): ${point.question}`,
      ...(facts.length === 0 ? ['nothing was measured'] : facts).map(
        (fact) => `  - ${oneLine(fact)}`,
      ),
      ...points.flatMap(({ id, person }) =>
        id === point.id && person ? `  Your part: ${person}.` : [],
      ),
    ];
    io.err(`\n${lines.flatMap((line) => hang(line, 4, io.columns)).join('\n')}\n`);
    const text = (await askLine('Your answer (empty: leave it open) > ', io)).trim();
    if (text.length < minAnswerLength) {
      io.err('The question stays open.\n');
      continue;
    }
    signer ??= await signerOf({}, io);
    const before = await readText(file, maxYamlBytes);
    await writeFileAtomic(file, withAnswers(before, new Map([[point.id, text]]), signer));
    noteOwnFile(file);
  }
}

export async function signerOf(options: GivenValues, io: Io): Promise<Signer> {
  const when = today();
  const who = await given(options.who, whoQuestion, io);
  return { who, when, expires: normalDay(await given(options.expires, expiryQuestion(when), io)) };
}

interface Question {
  readonly flag: string;
  readonly text: string;
  /** Returns the validation error, if any. */
  readonly fault: (answer: string) => string | undefined;
}

export const serviceQuestion: Question = {
  flag: '--service',
  text: 'Name of the service: ',
  fault: (answer) => (answer === '' ? 'the name is empty' : undefined),
};
const whoQuestion: Question = {
  flag: '--who',
  text: 'Signed by (name, email): ',
  fault: (answer) =>
    answer.length < 2
      ? `"${answer}" is too short for a name: use at least two characters`
      : undefined,
};

function today(): string {
  return new Date().toISOString().slice(0, 10);
}

function expiryQuestion(from: string): Question {
  return {
    flag: '--expires',
    text: 'Expiry date (2027-01-31): ',
    fault: (answer) => {
      if (dayStartMs(normalDay(answer)) === undefined)
        return `"${answer}" is not a date: write it as 2027-01-31`;
      return normalDay(answer) <= from
        ? `"${answer}" is not in the future: use a later date`
        : undefined;
    },
  };
}

/** @throws {UsageError} `bad-value` for an invalid flag, even if it is unused */
export function checkGiven({ service, who, expires }: GivenValues): void {
  checkValue(service, serviceQuestion);
  checkValue(who, whoQuestion);
  checkValue(expires, expiryQuestion(today()));
}

function checkValue(value: string | undefined, { flag, fault }: Question): void {
  const wrong = value === undefined ? undefined : fault(value.trim());
  if (wrong === undefined) return;
  throw new UsageError(`${flag}: ${wrong}`, { code: 'bad-value' });
}

/** Returns the flag's value, or prompts until the answer is valid. */
export async function given(
  value: string | undefined,
  question: Question,
  io: Io,
): Promise<string> {
  const { flag, text, fault } = question;
  if (value !== undefined) return value.trim();
  if (!io.inIsTerminal) {
    const hint = `Add ${flag}.`;
    const message = `${flag} is missing, and there is no terminal for a prompt`;
    throw new UsageError(message, { code: 'no-terminal', hint });
  }
  for (;;) {
    const answer = (await askLine(text, io)).trim();
    const wrong = fault(answer);
    if (wrong === undefined) return answer;
    io.err(`  ${oneLine(wrong)}\n`);
  }
}
