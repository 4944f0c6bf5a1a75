/** Generates the JSON Schema of a file that users write, for their editors. */
import { z } from 'zod';

/** Lists whose validator also accepts a single item. */
export const singleOrList = z.registry();

/** The alternatives by which a file can write a shape, in place of the shape's own schema. */
type Spellings = ReadonlyMap<z.core.$ZodType, readonly z.core.JSONSchema.BaseSchema[]>;

export function jsonSchemaOf(title: string, shape: z.ZodType, spellings?: Spellings): object {
  return { title, ...convert(shape, spellings) };
}

/** For use inside another schema. */
export function subschemaOf(shape: z.ZodType): object {
  return { ...convert(shape), $schema: undefined };
}

function convert(shape: z.ZodType, spellings: Spellings = new Map()): object {
  const override: z.core.ToJSONSchemaParams['override'] = ({ zodSchema, jsonSchema }) => {
    const { items } = jsonSchema;
    const isList =
      singleOrList.has(zodSchema) && typeof items === 'object' && !Array.isArray(items);
    const anyOf = spellings.get(zodSchema) ?? (isList ? [items, { ...jsonSchema }] : undefined);
    if (anyOf === undefined) return;
    for (const key of Object.keys(jsonSchema)) Reflect.deleteProperty(jsonSchema, key);
    jsonSchema.anyOf = [...anyOf];
  };
  return z.toJSONSchema(shape, {
    io: 'input',
    target: 'draft-7',
    unrepresentable: 'any',
    override,
  });
}
