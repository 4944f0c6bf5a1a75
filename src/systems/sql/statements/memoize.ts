/** Remembers the results of a pure function of a text. Every trial sends the same statements again. */
import { createLRU } from 'lru.min';

const [maxTexts, maxTextChars] = [500, 32_768];

export function memoize<T extends object | string | boolean>(
  compute: (text: string) => T,
): (text: string) => T {
  const results = createLRU<string, T>({ max: maxTexts });
  return (text) => {
    const known = results.get(text);
    if (known !== undefined) return known;
    const result = compute(text);
    if (text.length <= maxTextChars) results.set(text, result);
    return result;
  };
}
