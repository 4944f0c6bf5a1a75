/** Refuses a server version that the lab cannot start. */
import { TargetError } from '../../../base/domain/errors.ts';
import { programVariable } from '../programs.ts';
import type { ServerProgram } from '../recipe.ts';

export class ServerTooOld extends TargetError {
  readonly program: ServerProgram;

  constructor(program: ServerProgram, version: string, source: string) {
    const { name, minVersion = '' } = program;
    super(`the lab requires ${name} ${minVersion} or later, but ${source} is version ${version}`, {
      code: 'lab-server-too-old',
      hint: `install a newer ${name}, and set ${programVariable(name)} to its path`,
      definite: true,
    });
    this.program = program;
  }
}

/**
 * Accepts a version that is unknown.
 * @param source the file or package that has this version
 */
export function requireMinVersion(
  program: ServerProgram,
  version: string | undefined,
  source: string,
): void {
  const { minVersion } = program;
  if (minVersion === undefined || version === undefined || !/^\d/.test(version)) return;
  if (version.localeCompare(minVersion, 'en', { numeric: true }) < 0)
    throw new ServerTooOld(program, version, source);
}
