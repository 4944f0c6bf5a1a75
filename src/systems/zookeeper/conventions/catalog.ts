import { z } from 'zod';
import { zookeeperConventions } from './built-in.ts';
import { customZooKeeper } from './custom.ts';
import { commonFields, templateShape } from '../../../locks/conventions/custom/entry.ts';
import type { ConventionCatalog } from '../../../locks/conventions/catalog.ts';

const entryShape = z.strictObject({
  ...commonFields,
  type: z.enum(['node', 'queue']),
  contender: templateShape.optional(),
});

export const catalog: ConventionCatalog = {
  builtIn: zookeeperConventions,
  parseCustom(value, entry) {
    const file = entry.check(entryShape, value);
    if (file === undefined) return undefined;
    if (!file.key.source.startsWith('/')) {
      entry.report(['key'], `"${file.key.source}" is no path`, 'paths begin with /');
    }
    if (file.type === 'queue' && file.contender === undefined) {
      entry.report(
        ['contender'],
        'a queue needs the names of its contenders',
        'contender: what stands before the ten digits, such as "job-"',
      );
    }
    if (file.type === 'node' && file.contender !== undefined) {
      entry.report(['contender'], 'one node has no contenders', 'type: queue, or leave it out');
    }
    return customZooKeeper({ ...entry.describe(file), type: file.type, contender: file.contender });
  },
};
