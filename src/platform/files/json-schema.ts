/** Generates the JSON Schema of a file that users write, for their editors. */
import { z } from 'zod';

/** Lists whose validator also accepts a single item. */
export const singleOrList = z.registry();

export function jsonSchemaOf(title: string, shape: z.ZodType): object {
  const override: z.core.ToJSONSchemaParams['override'] = ({ zodSchema, jsonSchema }) => {
    const { items } = jsonSchema;
    if (!singleOrList.has(zodSchema) || typeof items !== 'object' || Array.isArray(items)) return;
    const list = { ...jsonSchema };
    for (const key of Object.keys(list)) Reflect.deleteProperty(jsonSchema, key);
    jsonSchema.anyOf = [items, list];
  };
  return {
    title,
    ...z.toJSONSchema(shape, { io: 'input', target: 'draft-7', unrepresentable: 'any', override }),
  };
}
