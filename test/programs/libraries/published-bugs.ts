/** Libraries before and after the fix of a published bug. Each folder has the number of the public issue. */
import { readFileSync } from 'node:fs';

export const bugsFolder = new URL('published-bugs/', import.meta.url);

export const publishedBugs = readFileSync(new URL('expected.tsv', bugsFolder), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map((line) => {
    const [folder = '', file = '', options, exit, invariant, cause, bugFault] = line
      .split('\t')
      .map((field) => (field === '-' ? undefined : field));
    const args = options?.split(' ') ?? [];
    const name = `libraries/${folder}/${file.replace('.yaml', '')}/${args[1]?.replace(/:.*/, '') ?? 'default'}`;
    return { name, folder, file, args, exitCode: Number(exit), invariant, cause, bugFault };
  });
