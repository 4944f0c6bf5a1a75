/** Finds the commands that enqueue the tasks of a worker, and the steps that are left without them. */
import { isDeepStrictEqual } from 'node:util';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { AppFile } from './read.ts';
import type { CommandLine } from './shapes.ts';
import { variablesUnder } from './templates.ts';

type Steps = Pick<AppFile, 'prepare' | 'setup'>;

export interface Enqueueing extends Steps {
  readonly commands: Readonly<Record<InstanceName, CommandLine>>;
}

/** The values of `${task}`. */
export const taskNumbers = { A: '1', B: '2' } as const;

/**
 * `app.enqueue` or, in a file without it, the last command of `setup` or `prepare`. Such a file may
 * end with one command for each instance. A run must show which of these is right.
 */
export function* possibleEnqueueings({ app, prepare, setup }: AppFile): Iterable<Enqueueing> {
  if (app.enqueue !== undefined) {
    yield { prepare, setup, commands: { A: app.enqueue, B: app.enqueue } };
    return;
  }
  for (const section of ['setup', 'prepare'] as const) {
    const steps = { prepare, setup }[section];
    const [last, previous] = [-1, -2].map((at) => steps.at(at)?.command);
    if (last === undefined) continue;
    const without = (count: number): Steps => ({
      prepare,
      setup,
      [section]: steps.slice(0, -count),
    });
    if (!isDeepStrictEqual(previous, last)) yield { ...without(1), commands: { A: last, B: last } };
    if (previous !== undefined && stemOf(previous) === stemOf(last))
      yield { ...without(2), commands: { A: previous, B: last } };
  }
}

/** Two tasks usually differ in a number, or in the last argument. */
function stemOf(command: CommandLine): string {
  return [command]
    .flat()
    .join(' ')
    .replace(/\s\S+$|\d+/g, '');
}

export function areTasksAlike({ commands }: Enqueueing): boolean {
  return isDeepStrictEqual(commands.A, commands.B) && !variablesUnder(commands).includes('task');
}

/**
 * The file with the steps that precede a run.
 * @param enqueueing undefined if the run delivers no tasks. Its only task is then enqueued last.
 */
export function withStepsFor(file: AppFile, enqueueing: Enqueueing | undefined): AppFile {
  if (enqueueing !== undefined)
    return { ...file, prepare: enqueueing.prepare, setup: enqueueing.setup };
  const { enqueue, ...app } = file.app;
  if (enqueue === undefined) return file;
  return { ...file, app, setup: [...file.setup, { command: enqueue }] };
}
