/** Finds passwords in one pasted value: a URL, a connection string, a setting or a command line. */

export interface FoundPassword {
  /** The text that marks it as a password, such as `password=`. */
  readonly prefix: string;
  readonly password: string;
  /** `@` if the password is recognizable only by the `@` after it. */
  readonly suffix: string;
}

const keyword = '(?:password|passwd|passphrase|pwd|pass|secret|auth)';
/** Not after `:` or `/`, so that a lock named `reset:password=42` keeps its name. */
const keyStart = String.raw`(?<=(?:^|[\s,;&?#{("'=])[\w.-]{0,64})`;
const quoted = String.raw`"(?:\\.|[^"\\])+"|'[^']+'`;
/** An unquoted password may contain separators, so it ends only at the next setting. */
const untilNextSetting = String.raw`\S.*?(?=[,;&\s]\s{0,8}[\w.-]{1,64}=|$)`;

/** The clients of MySQL take the password directly after `-p`. `-P` gives the port. */
export const mysqlPasswordFlag = String.raw`-p(?<=\b(?:mysql|mariadb)[\w-]{0,12}\s(?:[^\n|;&]{0,300}\s)?-p)`;

const settings: readonly RegExp[] = [
  String.raw`${keyStart}(${keyword}(?:["']?\s*=>?\s*|["']\s*:\s*))(${quoted}|${untilNextSetting})`,
  String.raw`${keyStart}(password:(?:\s+|(?=["'])))(${quoted}|${untilNextSetting})`,
  String.raw`((?:--${keyword}|requirepass|masterauth)\s+)(${quoted}|\S+)`,
  // `-a` gives the password to redis-cli and its wrappers. For tee, it means append.
  String.raw`(?<=^|\s)(?=-)((?<!\btee\s+(?:-\w+\s+)?)-a\s+|--user[\s=][^\s:]+:)(${quoted}|\S+)`,
]
  .map((source) => new RegExp(source, 'gim'))
  .concat(new RegExp(String.raw`(${mysqlPasswordFlag})(${quoted}|\S+)`, 'g'));

const urlCredentials = /(?<=:\/?)(\/[^\s/:@]*:)(.+)(@)/gs;
const credentials: readonly RegExp[] = [
  // Without a scheme, `a:b@c` is also a common lock name. Require another sign of a server address.
  /^((?:default|root)?:)(.+)(@)/gs,
  /^([\w.-]+:)(?!\/)(.+)(@)(?=tcp\(|[\w.-]+:\d{4,5}(?:[,/?]|$))/gs,
];

/** Passwords given as a named setting or as a client's command-line flag. */
export function findPasswordSettings(value: string): readonly FoundPassword[] {
  return matches(value, settings);
}

export function findPasswords(value: string): readonly FoundPassword[] {
  // Without the text after its last `@`, a URL is searched only once.
  const urls = value
    .split(/(?=[\s,][a-z+]+:\/\/)/)
    .map((url) => url.slice(0, url.lastIndexOf('@') + 1));
  return [
    ...findPasswordSettings(value),
    ...urls.flatMap((url) => matches(url, [urlCredentials])),
    ...matches(value, credentials),
  ];
}

/** The word in `scheme://word@host`, which redis-cli treats as a password. */
export function findBareCredentials(value: string): readonly FoundPassword[] {
  return matches(value, [/(?<=:\/)(\/)([^\s/:]+)(@)/g]);
}

function matches(value: string, patterns: readonly RegExp[]): readonly FoundPassword[] {
  return patterns
    .flatMap((pattern) => [...value.matchAll(pattern)])
    .map(([, prefix = '', password = '', suffix = '']) => ({ prefix, password, suffix }));
}
