import { z } from 'zod';
import { etcdConventions } from './built-in.ts';
import { customEtcd } from './custom.ts';
import { commonFields } from '../../../locks/conventions/custom/entry.ts';
import type { ConventionCatalog } from '../../../locks/conventions/catalog.ts';

const entryShape = z.strictObject({ ...commonFields, type: z.enum(['key', 'queue']) });

export const catalog: ConventionCatalog = {
  builtIn: etcdConventions,
  entryShape,
  parseCustom(value, entry) {
    const file = entry.check(entryShape, value);
    if (file === undefined) return undefined;
    return customEtcd({ ...entry.describe(file), type: file.type });
  },
};
