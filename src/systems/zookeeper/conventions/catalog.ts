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
  entryShape,
  parseCustom(value, entry) {
    const file = entry.check(entryShape, value);
    if (file === undefined) return undefined;
    if (!file.key.source.startsWith('/')) {
      entry.report(
        ['key'],
        `"${file.key.source}" is not an absolute znode path`,
        'start the path with /',
      );
    }
    if (file.type === 'queue' && file.contender === undefined) {
      entry.report(
        ['contender'],
        'type: queue requires "contender"',
        'set "contender" to the znode name prefix before the ten-digit sequence number, such as "job-"',
      );
    }
    if (file.type === 'node' && file.contender !== undefined) {
      entry.report(
        ['contender'],
        '"contender" applies only to type: queue',
        'set type: queue, or remove "contender"',
      );
    }
    return customZooKeeper({ ...entry.describe(file), type: file.type, contender: file.contender });
  },
};
