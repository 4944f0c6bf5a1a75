/** Names and checks the entries of `app.files`, and finds the user of `app.fileOwner`. */
import { spawnSync } from 'node:child_process';
import { basename, extname, isAbsolute, join } from 'node:path';
import type { SourcePosition } from '../../base/domain/errors.ts';
import type { FileProblem } from '../../base/platform/files/yaml-source.ts';
import type { AppSpec } from './schema.ts';
import { templatesIn } from './templates.ts';
import { variableProblem } from './template-problems.ts';
import { knownVariables, type FileContext } from './validate.ts';

type Explanation = Pick<FileProblem, 'message' | 'hint'>;

export interface Owner {
  readonly uid: number;
  /** -1 leaves the group unchanged. */
  readonly gid: number;
}

/** Many programs choose a parser by the extension, so a name without one gets that of its template. */
export function fileNameOf(name: string, template = ''): string {
  const original = basename(template).replace(/\.(?:template|tmpl|tpl|in)$/i, '');
  return name.includes('.') ? name : name + extname(original);
}

/** @param user a name, or a numeric ID, which may exist only in a container */
export function userIdsOf(user: string): Owner | undefined {
  if (/^\d{1,9}$/.test(user)) return { uid: Number(user), gid: -1 };
  if (!/^\w[\w.@-]*\$?$/.test(user)) return undefined;
  const [uid, gid] = ['-u', '-g'].map((option) => {
    const { status, stdout } = spawnSync('id', [option, user], { encoding: 'utf8' });
    return status === 0 ? Number(stdout) : undefined;
  });
  return uid === undefined || gid === undefined ? undefined : { uid, gid };
}

/** The problems that are located in the application file. */
export function* fileProblems(spec: AppSpec, context: FileContext): Iterable<FileProblem> {
  const { addresses } = knownVariables(spec, context.systems);
  const fileNames = new Set<string>();
  for (const [name, { template, content = '' }] of Object.entries(spec.app.files ?? {})) {
    const path = ['app', 'files', name];
    const fileName = fileNameOf(name, template);
    if (!/^\.?\w[\w.-]{0,99}$/.test(name)) {
      const hint = 'use letters, digits, ".", "-" and "_", without a folder';
      yield { path, atKey: true, message: `"${name}" is not a valid file name`, hint };
    } else if (fileNames.has(fileName.toLowerCase()) || addresses.includes(`files.${name}`)) {
      const message = `the name "${name}" is already in use`;
      yield { path, atKey: true, message, hint: 'choose another name' };
    }
    fileNames.add(fileName.toLowerCase());
    if (template !== undefined) continue;
    for (const { line, message, hint } of contentProblems(content, spec, context))
      yield { path: [...path, 'content'], message: `${message} on line ${line} of the text`, hint };
  }
  const problem = ownerProblem(spec.app.fileOwner);
  if (problem !== undefined) yield { path: ['app', 'fileOwner'], ...problem };
}

function ownerProblem(user: string | undefined): Explanation | undefined {
  if (user === undefined) return undefined;
  const owner = userIdsOf(user);
  if (owner === undefined)
    return { message: `there is no user named "${user}"`, hint: 'write a user name or ID' };
  if ([0, owner.uid].includes(process.getuid?.() ?? -1)) return undefined;
  return {
    message: `only root can give files to the user "${user}"`,
    hint: 'run the test as that user or as root',
  };
}

/** @param folder of the application file, as the user wrote it */
export function* templateFileProblems(
  spec: AppSpec,
  context: FileContext,
  folder: string,
): Iterable<Explanation & { readonly position: SourcePosition }> {
  for (const { template, content = '' } of Object.values(spec.app.files ?? {})) {
    if (template === undefined) continue;
    const file = isAbsolute(template) ? template : join(folder, template);
    for (const { line, column, ...problem } of contentProblems(content, spec, context))
      yield { ...problem, position: { file, line, column } };
  }
}

function* contentProblems(
  content: string,
  spec: AppSpec,
  { env, systems }: FileContext,
): Iterable<Required<Explanation> & Omit<SourcePosition, 'file'>> {
  const { perInstance } = knownVariables(spec, systems);
  for (const { name, offset } of templatesIn(content)) {
    // The program's own syntax may carry a password, as in ${PASSWORD:default}.
    const shown = name.replace(/[^\w.-].*/s, '…');
    const problem = variableProblem(shown, perInstance, env);
    if (problem === undefined) continue;
    const lines = content.slice(0, offset).split('\n');
    yield {
      line: lines.length,
      column: (lines.at(-1)?.length ?? 0) + 1,
      message: problem.message,
      hint: [problem.hint ?? [], 'write $${ if the program expands it'].flat().join('; '),
    };
  }
}
