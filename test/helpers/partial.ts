/** Stands in for a large object in a test. The fields that the test gives are still type-checked. */

type Part<T> = T extends (...args: infer Args) => infer Result
  ? (...args: Args) => Part<Result>
  : T extends Promise<infer Value>
    ? Promise<Part<Value>>
    : T extends ReadonlyMap<infer Key, infer Value>
      ? ReadonlyMap<Key, Part<Value>>
      : T extends readonly (infer Item)[]
        ? readonly Part<Item>[]
        : T extends string
          ? string
          : T extends object
            ? { readonly [Key in keyof T]?: Part<T[Key]> | undefined }
            : T;

export function partial<T>(fields: NoInfer<Part<T>>): T {
  return fields as T;
}
