/** Copies plain data, and changes the strings in the fields of these names. */
export function mapFields<T>(
  value: T,
  fields: RegExp,
  change: (text: string, field: string) => string,
  field = '',
): T {
  if (typeof value === 'string') return (fields.test(field) ? change(value, field) : value) as T;
  if (Array.isArray(value))
    return value.map((item: unknown) => mapFields(item, fields, change, field)) as T;
  if (typeof value !== 'object' || value === null || value.constructor !== Object) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [
      key,
      mapFields(item as unknown, fields, change, key),
    ]),
  ) as T;
}
