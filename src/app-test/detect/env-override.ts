/** Refuses a program that would put the addresses in its `.env` file before those that it is given. */
import { UsageError } from '../../base/domain/errors.ts';

const inCode =
  /(?:load_dotenv|read_env|config|dotenv\.load)\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*?\b(?:over(?:ride|write|load))["']?\s*[=:]\s*(?:true|1)\b|dotenv(?:\.|->)over(?:load|write)|dotenv_override\(|Dotenv::create(?:Unsafe)?Mutable/i;
export const loadsEnvInShell =
  /(?:^|[\s;&|])(?:source|\.)\s+\S*\.env\b|\$\((?:cat|grep)[^)]*\.env\b|env-cmd(?!.*--no-override)|\bdotenvx?\s[^\n;&|]*?(?<=\s)(?:-o|--override|--overload)\b/m;

/** A variable that the test replaces, and the file that has its real address. */
export interface ReplacedAddress {
  readonly variable: string;
  readonly source: string;
}

/** @param code by path @throws {UsageError} `fixed-address` */
export function requireNoEnvOverride(
  replaced: readonly ReplacedAddress[],
  code: ReadonlyMap<string, string>,
  commands: readonly (readonly [description: string, text: string])[] = [],
): void {
  if (replaced.length === 0) return;
  const [place] =
    [...code].find(([, text]) => inCode.test(text)) ??
    commands.find(([, text]) => loadsEnvInShell.test(text)) ??
    [];
  if (place === undefined) return;
  const [variables, files] = (['variable', 'source'] as const).map((field) =>
    [...new Set(replaced.map((one) => one[field]))].join(', '),
  );
  throw fixedAddress(
    `${place} lets ${files} override ${variables}`,
    [
      `Remove the override. Or move the lines of those variables to .env.example, and keep ${files} with its other lines.`,
      'If the environment does take precedence, write under "app" in the application file (init without --detect creates one):',
      '  dotenvOverrides: false',
    ].join('\n'),
  );
}

export function fixedAddress(cause: string, hint: string): UsageError {
  const message = `${cause}, so it could reach your own servers; nothing was started`;
  return new UsageError(message, { code: 'fixed-address', hint });
}
