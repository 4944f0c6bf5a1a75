/** Runs one of the programs that configure the network. */
import { execFileSync } from 'node:child_process';

const maxOutputBytes = 64 * 1024 ** 2;

/** @returns its standard output @throws {Error} with its standard error in the message */
export function runTool(file: string, args: readonly string[], input = ''): string {
  return execFileSync(file, args, {
    input,
    encoding: 'utf8',
    stdio: 'pipe',
    maxBuffer: maxOutputBytes,
  });
}
