/** The choice between the lab and the user's servers, which `run` and `test` share. */
import { UsageError } from '../../base/domain/errors.ts';
import type { TargetOptions } from '../target-options.ts';
import type { ChaosOptions } from './options.ts';

export function usage(code: string, message: string, hint: string): UsageError {
  return new UsageError(message, { code, hint });
}

export function namesServers({ target, context }: TargetOptions): boolean {
  return target !== undefined || context !== undefined;
}

/** @throws {UsageError} an option that contradicts `--lab` or `--compose` */
export function refuseLiveServerOptions(
  options: TargetOptions & Pick<ChaosOptions, 'allow' | 'override' | 'compose'>,
): void {
  const flag = options.compose === undefined ? '--lab' : '--compose';
  if (namesServers(options)) {
    const message = `${flag} cannot be used with --target or --context`;
    throw usage('which-target', message, 'Remove one of them.');
  }
  if (options.allow !== undefined || options.override !== undefined) {
    const message = `--allow and --override cannot be used with ${flag}`;
    throw usage('allow-in-lab', message, 'Remove them. Temporary servers need no permission.');
  }
}
