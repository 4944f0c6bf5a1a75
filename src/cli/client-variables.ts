/** Variables such as REDIS_URL often name a production server, so they are suggested but never used. */
import { UsageError } from '../base/domain/errors.ts';
import { suggestTargetUrl } from '../base/domain/suggest-target.ts';
import type { UrlScheme } from '../base/domain/target.ts';
import { shellQuote } from '../base/platform/terminal/escape.ts';
import { parseTarget, urlSchemes } from '../systems/registry.ts';
import type { Io } from './io.ts';

/** One hint for each such variable that is set. */
export function clientVariableHints(env: Io['env']): readonly string[] {
  return urlSchemes().flatMap((scheme) =>
    (scheme.addressVariables ?? []).flatMap((name) => {
      const value = env[name]?.trim() ?? '';
      if (value === '') return [];
      return [`to use ${name}, add --target ${targetArgument(name, value, scheme)}`];
    }),
  );
}

function targetArgument(name: string, value: string, scheme: UrlScheme): string {
  try {
    parseTarget(value);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const url = suggestTargetUrl(value, urlSchemes(), scheme);
    if (url !== undefined) return shellQuote(url);
  }
  return `"$${name}"`;
}
