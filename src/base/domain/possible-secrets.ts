/** Judges by its form alone whether a value could be a secret. Its name plays no part. */

/** A shorter setting is a flag, a number or a word. */
const minSettingChars = 8;
/** Several words of this length together may be a passphrase. */
const minPhraseChars = 20;
/** A shorter value of a row is taken for a state, a code or a name. */
const minRowChars = 12;

/** `nightly`, `EU`, `BillingJob`, or a number such as a port or a year. */
const word = /^(?:[a-z]{0,13}|[A-Z]{1,13}|[a-z]{0,12}(?:[A-Z][a-z]{2,12}){1,6}|\d{1,5})$/;
const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;
/** Base64 may begin with a slash too, but hardly with a folder in lower case. */
const path = /^(?:~|\.{0,2})\/(?:Users|[a-z._-]{2,20})(?:[/:]|$)/;
const address = /^(?:jdbc:)?[a-z][a-z\d+.-]*:\/\/|^[\w.-]+:\d{2,5}(?:,|$)/i;
const time = /^\d{4}-\d\d-\d\d(?:[ T]\d\d:\d\d[\d:.Z+-]{0,16})?$/;

export interface PossibleSecrets {
  /** Unlike any name, such as a key or the end of a webhook's URL. */
  readonly random: readonly string[];
  /** Either a weak secret or a name, such as that of a lock. */
  readonly doubtful: readonly string[];
}

/** What could be secret in the value of a variable or a setting. Of a path or an address, only a part could. */
export function possibleSecrets(value: string): PossibleSecrets {
  const parts = randomParts(value);
  if (path.test(value)) return { random: [], doubtful: parts };
  if (address.test(value)) {
    const host = /^(?:[^/]*\/\/)?(?:[^/]*@)?([^/?]*)/.exec(value)?.[1] ?? '';
    return { random: parts.filter((one) => !host.includes(one)), doubtful: randomParts(host) };
  }
  if (parts.length > 0) return { random: [value, ...parts], doubtful: [] };
  const isPlain = value.length < minSettingChars || isShortPhrase(value) || time.test(value);
  return { random: [], doubtful: isPlain ? [] : [value] };
}

export function randomParts(text: string): readonly string[] {
  const runs = text.match(/[a-z\d]{16,}/gi) ?? [];
  return [...runs.filter((run) => !word.test(run)), ...(text.match(uuid) ?? [])];
}

/** Whether a value of a row is too short to be a secret. Amounts, times and a few words count as short. */
export function isShortValue(value: string): boolean {
  return value.length < minRowChars || isShortPhrase(value) || isMeasure(value);
}

/** Whether a value of a row cannot even be a PIN. */
export function isTrivialValue(value: string): boolean {
  return value.length < 4 || /^(?:true|false|null)$/.test(value) || isMeasure(value);
}

/** A time, or a number with a sign or a fraction. */
function isMeasure(value: string): boolean {
  return time.test(value) || /^(?:-\d{1,19}|-?\d{1,19}\.\d{1,20})$/.test(value);
}

function isShortPhrase(value: string): boolean {
  return value.length < minPhraseChars && value.split(/[ _.:,/-]/).every((one) => word.test(one));
}
