/** Heuristics for recognizing a lock by its name. Shared by all backends. */
import { defaultLockPatterns, globMatcher } from '../../base/domain/glob.ts';
import type { Text } from '../../base/domain/text.ts';
import { unwrapString } from './serialized-string.ts';

/**
 * Ambiguous names, such as `team:7:leader`, pass only if `supported`: something else about the
 * record suggests a lock. A name that matches the user's own pattern always passes.
 */
export type LockNameTest = (name: Text, supported?: boolean) => boolean;

/** The default patterns match words. Any other patterns are plain globs. */
export function lockNameTest(patterns: readonly string[]): LockNameTest {
  return patterns.join('\n') === defaultLockPatterns.join('\n')
    ? hasLockWord
    : globMatcher(patterns);
}

const anyOf = (words: string): string => `(?:${words.trim().split(/\s+/).join('|')})`;
const wholeWord = (words: string): RegExp => new RegExp(`^${anyOf(words)}s?$`);

/** Every default lock name contains one of these. */
export const lockStems: readonly string[] = ['lock', 'mutex', 'lease', 'leader'];
const stem = new RegExp(lockStems.join('|'), 'i');
/** A fast path for common spellings, because a listing may test a million names. */
const lockSegment = /^(?:locks?|mutex)[:/]|[:/](?:lock|mutex)$/;

/**
 * Words that merely contain a stem. Lock names are joined freely (`joblock`, `lockorder`), so the
 * exceptions are listed instead of the matches.
 */
const unrelatedWord = new RegExp(
  anyOf(`
    (?<!jo|we|[psh]u|ta|gitla|blo|li|(?:^|mongo|maria|dynamo)d)block
    (?<!syn|do|pro|exe|rp|sv|^g|topi|fun|metri|ac|cal|allo|atomi|spe|sr|cd)clock
    (?<!r)unlock
    (?:^f|^pad|^air|^wed|^mat|^have|sher|war|hem|grid|dead|dread|bul|hil|shy|caps|goldi|flint)lock
    ^pollock
    lock(?:out(?!b|p)|smith|down(?!l)|screen|step|box|pick|heed|hart|wood|jaw|nut|free|less|able|(?:e|et|up)s?$)
    (?<!sto|co|sha|captu|featu)release ^please sublease lease(?:hold$|back|web)
    leader(?:board|less) (?:cheer|ring|band|team)leader
  `),
  'g',
);

/** Any other word with a stem is ambiguous: `lease`, `leader`, `locked`, `lockport`. */
const clearWord = /mutex|lock(?:file|key|name|id)?s?$/;
/** These resolve an ambiguous word: `scheduler:leader`, `job:7:locked`. */
const workWord = wholeWord('job task cron scheduler migration import deploy worker election');
/** Namespaces whose keys are often about locks: `stats:locks:acquired`. */
const describingNamespace = wholeWord('stat metric feature flag setting');
/** Libraries keep their fencing counter in the namespace of their locks. */
const fenceCounter = /fenc(?:e|ing)[-_:]?(?:token|counter)s?$/i;
/** `mutex:report:fencing` belongs to the lock `report`, but `mutex:fencing` is a lock. */
const counterOfLock = new RegExp(`:.+:(?:fencing$|${fenceCounter.source})`, 'i');
/** `lock_timeout` and `yarn.lock` describe a lock or a file. */
const attribute = wholeWord(`reason timeout ttl duration count counter attempt version enabled
  disabled state status mode policy threshold retries retry wait total screen icon battery code pin
  expiry minute second json yaml png svg jpg html`);
const otherSubject = wholeWord(`yarn cargo gemfile composer poetry pipfile pnpm caps scroll screen
  door smart bike orientation`);

export function hasLockWord(name: Text, supported = false): boolean {
  if (!stem.test(name)) return false;
  if (lockSegment.test(name)) return supported || !counterOfLock.test(name);
  if (!supported && fenceCounter.test(name)) return false;
  const words = wordsOf(name);
  return words.some((word, at) => {
    const rest = word.replace(unrelatedWord, ' ');
    if (!stem.test(rest)) return false;
    // In `app:lock:status`, the word after the separator is the name of the lock.
    const describes = attribute.test(words[at + 1] ?? '') || otherSubject.test(words[at - 1] ?? '');
    if (supported) return true;
    if (describes || (describingNamespace.test(words[at - 2] ?? '') && at < words.length - 1))
      return false;
    return clearWord.test(rest) || words.some((other) => workWord.test(other));
  });
}

/** Lower-case words, split at punctuation, digits, escapes and camel case. Keeps `:` and `/`. */
export function wordsOf(name: Text): readonly string[] {
  const spaced = unwrapString(name)
    .replace(/\\(?:x[0-9a-f]{2}|[\\nrt])/g, ' ')
    .replace(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, ' ');
  return spaced.toLowerCase().match(/[a-z]+|[:/]/g) ?? [];
}

const dataWord = wholeWord(`[a-z]*token [a-z]*secret sessionid ticket pkce mfa share
  password apikey key credential auth oauth bearer jwt csrf
  xsrf nonce otp salt iv captcha challenge verifier verify verification reset invite session sess sid
  cookie md sha etag hash digest checksum fingerprint signature id uuid guid name title slug code
  link url cursor trace idempotency cart ratelimit counter dhcp`);

/** Whether the name says that a random-looking value is a credential, a digest or an identifier. */
export function namesData(name: Text): boolean {
  return wordsOf(name).some((word) => dataWord.test(word));
}

const registryWord = wholeWord(`services nodes members instances endpoints peers workers agents
  servers hosts registry discovery heartbeat presence online alive health sessions`);

/** Whether the name is that of a service registration, which uses a lease just as a lock does. */
export function namesRegistration(name: Text): boolean {
  if (/elect|master|primary/i.test(name)) return false;
  return /\d\.\d+:\d+$/.test(name) || wordsOf(name).some((word) => registryWord.test(word));
}

const accountWord = wholeWord(`user username account acct customer member login signin auth ip email
  phone card device player password ban`);

/** Whether the name is about a person or an account, for which "lock" often means a lockout. */
export function namesAccount(name: Text): boolean {
  return wordsOf(name).some((word) => accountWord.test(word));
}

/** Whether the name is about work that one process does at a time. */
export function namesWork(name: Text): boolean {
  return wordsOf(name).some((word) => workWord.test(word));
}

/** Every name that `namesActivity` accepts contains one of these. */
export const activityStems: readonly string[] = ['progress', 'running', 'processing', 'flight'];

const activityWord =
  /(?<![a-z])(?:in[-_]?(?:progress|flight)|(?:is)?(?:running|processing))(?![a-z])(?![-_:](?:count|total|time))/i;

/** Whether the name says that some work is under way, as `export:17:in-progress` does. */
export function namesActivity(name: Text): boolean {
  return activityWord.test(name);
}
