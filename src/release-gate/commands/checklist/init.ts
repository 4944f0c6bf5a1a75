/** `checklist init`: reads the target if there is one, and writes the file. */
import { writeFile } from 'node:fs/promises';
import { noteOwnFile } from '../../../chaos/store/own-files.ts';
import { draftChecklist, withAnswers } from '../../checklist/draft.ts';
import {
  exitCodes,
  ignoreExpected,
  systemCode,
  systemReason,
  UsageError,
  type ExitCode,
} from '../../../base/domain/errors.ts';
import { unknownWord } from '../../../base/platform/files/shapes.ts';
import { printable, shellQuote } from '../../../base/platform/terminal/escape.ts';
import { hasTarget } from '../../../cli/chosen-targets.ts';
import type { Io } from '../../../cli/io.ts';
import { targetFlag, withTarget, type TargetOptions } from '../../../cli/target-options.ts';
import { auditSuite } from '../../../systems/registry.ts';
import { provenanceOf } from '../../../cli/runs/provenance.ts';
import { pointIds, type PointId } from '../../../locks/model/audit/point-ids.ts';
import { schemaComment } from '../../../base/platform/package-files.ts';
import { defaultChecklistFile } from './options.ts';
import {
  checkGiven,
  given,
  minAnswerLength,
  serviceQuestion,
  signerOf,
  type GivenValues,
} from './questions.ts';

export interface ChecklistInitOptions extends TargetOptions, GivenValues {
  /** `POINT=TEXT`. */
  readonly answer?: readonly string[];
  readonly for?: string;
  readonly force?: true;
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
  const service = await given(options.service, serviceQuestion, io);
  const { kind, target } = await lockServiceOf(options, io);
  const system = kind === undefined ? undefined : { kind, suite: await auditSuite(kind) };
  const draft =
    schemaComment(file, 'schemas/checklist.schema.json') +
    draftChecklist({ service, system, target });
  const text = texts.size === 0 ? draft : withAnswers(draft, texts, await signerOf(options, io));
  const next = await collectCommand(file, options, io);
  await write(file, text, options.force === true);
  io.err(`wrote ${printable(file)}; next: ${printable(next)}\n`);
  return exitCodes.ok;
}

async function collectCommand(file: string, options: TargetOptions, io: Io): Promise<string> {
  // An invalid config file may name a target. The next command reports its error.
  const needsLab = (await hasTarget(options, io).catch(ignoreExpected)) === false;
  return [
    'fencepost checklist',
    ...(file === defaultChecklistFile ? [] : [shellQuote(file)]),
    '--collect',
    ...(needsLab ? ['--lab'] : []),
    ...targetFlag(options),
  ].join(' ');
}

function givenTexts(answers: readonly string[]): Map<PointId, string> {
  return new Map(
    answers.map((one) => {
      const [, name = one, text = ''] = /^([^=]*)=(.*)$/s.exec(one) ?? [];
      const id = pointIds.find((known) => known === name);
      if (id === undefined) {
        const { message, hint } = unknownWord(name, pointIds, 'unknown checklist question');
        throw new UsageError(message, { code: 'bad-answer', hint });
      }
      if (text.trim().length >= minAnswerLength) return [id, text.trim()] as const;
      throw new UsageError(`--answer ${name}: "${text}" is too short`, {
        code: 'bad-answer',
        hint: `Write ${name}=TEXT with at least ${minAnswerLength} characters.`,
      });
    }),
  );
}

async function lockServiceOf(
  options: ChecklistInitOptions,
  io: Io,
): Promise<{ readonly kind: string | undefined; readonly target?: string | undefined }> {
  const fromEnvironment = options.for === undefined ? (io.env['FENCEPOST_TARGET'] ?? '') : '';
  if ((options.target ?? options.context) === undefined && fromEnvironment === '')
    return { kind: options.for };
  return withTarget(options, io, async (backend) => {
    const suite = await auditSuite(backend.kind);
    const facts = await suite.read(backend, { locks: [], signal: io.signal });
    const { place, target } = provenanceOf(backend.display, io.env);
    return { kind: options.for ?? facts.kind, target: place === 'live' ? target : undefined };
  });
}

async function write(file: string, text: string, force: boolean): Promise<void> {
  try {
    await writeFile(file, text, { flag: force ? 'w' : 'wx' });
    noteOwnFile(file);
  } catch (cause) {
    const there = systemCode(cause, '') === 'EEXIST';
    const reason = there ? 'it already exists' : systemReason(cause);
    throw new UsageError(`cannot write the checklist "${file}": ${reason}`, {
      code: 'checklist-file',
      hint: there ? 'Use --force to overwrite it.' : 'Choose another path.',
      cause,
    });
  }
}
