/** Removes the parts of keys and paths that differ between runs, or that may be secret. */

const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;

/** `lock:order:42` becomes `lock:order:*`. */
export function maskName(name: string): string {
  return name
    .replace(uuid, '*')
    .replace(/[\w+=-]{16,}/g, (word) => (isBase64Token(word) ? '*' : word))
    .replace(/[a-z\d]+/gi, maskWord)
    .replace(/\*(?:[-_.]?\*)+/g, '*');
}

/** Random text changes case far more often than an identifier does. */
function isBase64Token(word: string): boolean {
  const capitals = word.replace(/[^A-Z]/g, '').length;
  return /[a-z]/.test(word) && capitals >= word.length / 5;
}

function maskWord(word: string): string {
  // A and B are the values of ${instance}.
  if (/^(?:A|B|[a-f]{7,})$/.test(word)) return '*';
  if (!/\d/.test(word) || /^v\d{1,2}$/.test(word)) return word;
  // An escaped separator, as in `dir\x00lock`, is no part of the word after it.
  if (/^x[01][\da-f][a-z]{4,}$/.test(word)) return word;
  const [, stem = ''] = /^([a-z]{3,15})\d+$/i.exec(word) ?? [];
  return /[g-z]/i.test(stem) ? `${stem}*` : '*';
}
