/** Returns undefined if the text is not valid JSON. */
export function parseJson(
  text: string,
  reviver?: (key: string, value: unknown) => unknown,
): unknown {
  try {
    return JSON.parse(text, reviver);
  } catch {
    return undefined;
  }
}

/** In valid JSON: a string (group 1) with its colon if it is a key (group 2), or a number. */
export const jsonToken = /("(?:\\.|[^"\\])*")(\s*:)?|-?\d[\d.eE+-]*/gs;

/** As `parseJson`, which would round long numbers. `rewrite` returns the JSON to use for each. */
export function parseJsonExactly(text: string, rewrite: (number: string) => string): unknown {
  // The pattern would take quadratic time on a string that does not end.
  if (parseJson(text) === undefined) return undefined;
  return parseJson(text.replace(jsonToken, (one) => (one.startsWith('"') ? one : rewrite(one))));
}
