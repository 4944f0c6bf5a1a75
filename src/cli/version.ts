/** The version of this program, from its package. */
import { readFileSync } from 'node:fs';
import { packageFile } from '../base/platform/package-files.ts';

export function version(): string {
  const text = readFileSync(packageFile('package.json'), 'utf8');
  return (JSON.parse(text) as { readonly version: string }).version;
}
