/** `checklist init`: prompts for answers, reads the target if there is one, and writes the file. */
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { noteOwnFile } from '../../../chaos/store/own-files.ts';
import { draftChecklist, seenOf } from '../../checklist/draft.ts';
import { points } from '../../checklist/points.ts';
import { sampleLocks } from '../../audit/run-audit.ts';
import type { Answer } from '../../model/checklist.ts';
import { dayStartMs, normalDay } from '../../../base/domain/day.ts';
import {
  exitCodes,
  systemCode,
  systemReason,
  UsageError,
  type ExitCode,
} from '../../../base/domain/errors.ts';
import { valueOf } from '../../../base/domain/known.ts';
import { nearestName } from '../../../base/domain/nearest.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';
import { askLine } from '../../../cli/prompts.ts';
import { withTarget, type TargetOptions } from '../../../cli/target-options.ts';
import { auditSuite } from '../../../systems/registry.ts';
import { provenanceOf } from '../../../cli/runs/provenance.ts';
import { pointIds, type PointId } from '../../../locks/model/audit/point-ids.ts';
import { schemaComment } from '../../../base/platform/package-files.ts';

export interface ChecklistInitOptions extends TargetOptions {
  readonly service?: string;
  readonly who?: string;
  readonly expires?: string;
  /** `POINT=TEXT`. */
  readonly answer?: readonly string[];
  readonly for?: string;
  readonly force?: true;
}

const minAnswerLength = 3;

interface TargetSummary {
  readonly kind: string | undefined;
  readonly target?: string | undefined;
  readonly seen: readonly string[];
}

/**
 * Writes a starter checklist.
 * @throws {UsageError} if the file exists, or a flag is missing and there is no terminal
 */
export async function checklistInit(
  file: string,
  options: ChecklistInitOptions,
  io: Io,
): Promise<ExitCode> {
  const texts = givenTexts(options.answer ?? []);
  checkGiven(options);
  // Check before prompting, so that the user's answers are not wasted.
  if (options.force !== true && existsSync(file)) throw unwritable(file, undefined);
  const service = await given(options.service, serviceQuestion, io);
  const { kind, seen, target } = await summarizeTarget(options, io);
  if (io.inIsTerminal) await promptForAnswers(texts, io);
  const answers = texts.size === 0 ? new Map<PointId, Answer>() : await sign(texts, options, io);
  const system = kind === undefined ? undefined : { kind, suite: await auditSuite(kind) };
  const text = draftChecklist({
    service,
    system,
    answers,
    seen,
    target,
  });
  await write(
    file,
    schemaComment(file, 'schemas/checklist.schema.json') + text,
    options.force === true,
  );
  io.err(`wrote ${printable(file)}: ${answers.size} of ${points.length} points have an answer\n`);
  return exitCodes.ok;
}

function givenTexts(given: readonly string[]): Map<PointId, string> {
  return new Map(
    given.map((one) => {
      const [, name = one, text = ''] = /^([^=]*)=(.*)$/s.exec(one) ?? [];
      const id = pointIds.find((known) => known === name);
      if (id === undefined) {
        const near = nearestName(name, pointIds);
        const hint =
          near === undefined ? `Use one of: ${pointIds.join(', ')}.` : `Did you mean "${near}"?`;
        throw new UsageError(`unknown checklist point "${name}"`, {
          code: 'bad-answer',
          hint,
        });
      }
      if (text.trim().length >= minAnswerLength) return [id, text.trim()] as const;
      throw new UsageError(`--answer ${name}: "${text}" is too short`, {
        code: 'bad-answer',
        hint: `Write ${name}=TEXT with at least ${minAnswerLength} characters.`,
      });
    }),
  );
}

/** Prompts for each point that can need a sign-off. An empty line leaves the point open. */
async function promptForAnswers(texts: Map<PointId, string>, io: Io): Promise<void> {
  const open = points.filter(
    ({ id, person, signIf }) => (person ?? signIf) !== undefined && !texts.has(id),
  );
  for (const [index, { id, question, signIf }] of open.entries()) {
    io.err(`Question ${index + 1} of ${open.length}. You can also answer later, in the file.\n`);
    const when = signIf === undefined ? '' : `\n  Needed only if ${signIf}.`;
    const text = (await askLine(`${question}${when}\n  (empty: leave it open) > `, io)).trim();
    if (text.length >= minAnswerLength) texts.set(id, text);
    else if (text !== '') io.err('  The answer is too short. The point stays open.\n');
  }
}

async function sign(
  texts: ReadonlyMap<PointId, string>,
  options: ChecklistInitOptions,
  io: Io,
): Promise<ReadonlyMap<PointId, Answer>> {
  const when = today();
  const who = await given(options.who, whoQuestion, io);
  const expires = normalDay(await given(options.expires, expiryQuestion(when), io));
  const entries = [...texts].map(([id, text]): [PointId, Answer] => [
    id,
    { who, when, expires, text, link: undefined, satisfied: true },
  ]);
  return new Map(entries);
}

interface Question {
  readonly flag: string;
  readonly text: string;
  /** Returns the validation error, if any. */
  readonly fault: (answer: string) => string | undefined;
}

const serviceQuestion: Question = {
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
function checkGiven({ service, who, expires }: ChecklistInitOptions): void {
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
async function given(value: string | undefined, question: Question, io: Io): Promise<string> {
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
    io.err(`  ${printable(wrong)}\n`);
  }
}

async function summarizeTarget(options: ChecklistInitOptions, io: Io): Promise<TargetSummary> {
  const fromEnvironment = options.for === undefined ? (io.env['FENCEPOST_TARGET'] ?? '') : '';
  if ((options.target ?? options.context) === undefined && fromEnvironment === '') {
    return { kind: options.for, seen: [] };
  }
  return withTarget(options, io, async (backend) => {
    const locks = valueOf(await sampleLocks(backend, io.signal))?.locks ?? [];
    const suite = await auditSuite(backend.kind);
    const facts = await suite.read(backend, { locks, signal: io.signal });
    const { place, target } = provenanceOf(backend.display, io.env);
    return {
      kind: options.for ?? facts.kind,
      target: place === 'live' ? target : undefined,
      seen: seenOf(backend.display, locks),
    };
  });
}

async function write(file: string, text: string, force: boolean): Promise<void> {
  try {
    await writeFile(file, text, { flag: force ? 'w' : 'wx' });
    noteOwnFile(file);
  } catch (cause) {
    throw unwritable(file, cause);
  }
}

/** @param cause undefined if the file already exists */
function unwritable(file: string, cause: unknown): UsageError {
  const there = cause === undefined || systemCode(cause, '') === 'EEXIST';
  const reason = there ? 'it already exists' : systemReason(cause);
  return new UsageError(`cannot write the checklist "${file}": ${reason}`, {
    code: 'checklist-file',
    hint: there ? 'Use --force to overwrite it.' : 'Choose another path.',
    cause,
  });
}
