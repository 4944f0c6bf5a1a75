/**
 * The one redactor of `run` and `test`. A secret is recognized by its column, field, variable or
 * option, and from then on by its value too. Only text for people passes through it: verdicts are
 * made from the values, or from their digests.
 */
import { findPasswords } from './find-passwords.ts';
import { escapeRegExp } from './glob.ts';
import { parseJson } from './json.ts';
import { printedCells } from './printed-cells.ts';
import { blot, redactSecrets } from './redact.ts';
import {
  isSecretCell,
  isSecretName,
  looksRandom,
  namesSecret,
  passwordHash,
  webToken,
} from './secret-values.ts';
import { secretLiterals } from './sql/secret-literals.ts';

type Settings = Readonly<Record<string, string | undefined>>;
type Row = Readonly<Record<string, string | null>>;

/** Replacing a shorter value would damage ordinary text. */
const minSecretChars = 4;
/** A longer secret may have been cut short, so its beginning is enough. */
const prefixChars = 60;
/** Each trial may generate new tokens. Beyond this, they are hidden only by their column. */
const maxLearnedValues = 2000;
/** Of a dump, only the beginning is searched. */
const maxScriptChars = 200_000;

/** An option or a variable that usually takes a secret, and its value unless that is a variable. */
const secretArgument =
  /((?:\s(?:-a|--[\w-]*(?:pass|token|secret|auth|api-?key)[\w-]*)|\bsshpass\s+-p|\bBearer)[\s=]+|\s(?:-u|--user)[\s=]+[^\s:]+:(?!\/\/)|\b\w*(?:pass|token|secret|auth|key)\w*=)(?!"?\$|-)("[^"]*"|'[^']*'|[^\s"']+)/gi;
const queryParameter = /([?&]([\w.-]{1,60})=)[^&\s"']+/g;
/** In JSON, or as Python, Ruby and Node.js print a map. */
const quotedMember =
  /(?<![\w-])(([\w-]{1,60})\\?["']?\s?(?::|=>?)\s?(\\?["']))((?:(?!\3)(?:\\.|[^\\\n]))+)(?=\3)/g;
/** The errors of PostgreSQL and of MySQL for a duplicate key. */
const duplicateKeys = [
  /(?<=Key \((?<name>[^()]*)\)=\()[^()]*/g,
  /(?<=Duplicate entry ')[^\n]*?(?=' for key '(?<name>[^']*))/g,
];
/** The fields of reports and records that quote other programs. No verdict reads them. */
const proseFields = /^(?:detail|message|note|fact|hint|failure|problems|warnings|output)$/;
/** Verdicts, digests and replays depend on these. */
const exactFields = /^(?:id|runId|key|owner|token|lock|path|folder|tree|log)$/;
const passwordHashes = new RegExp(passwordHash, 'g');

export class Redactor {
  /** Every form of each known secret, and its replacement. */
  readonly #known = new Map<string, string>();
  /** From a variable such as `LOCK_KEY`, whose value may be a name that a report must show. */
  readonly #doubtful = new Set<string>();
  /** Found in data, so possibly after a text that quotes them was made. */
  readonly #learned = new Set<string>();
  readonly #scripts = new Set<string>();
  #longestFirst: readonly string[] | undefined;
  #latePattern: RegExp | undefined;

  add(value: string, mask = blot): void {
    if (value.length < minSecretChars || /^(?:true|false|null|\*+)$/.test(value)) return;
    if (this.#known.has(value)) return;
    const bytes = Buffer.from(value);
    const forms = [
      value,
      JSON.stringify(value).slice(1, -1),
      new URLSearchParams({ '': value }).toString().slice(1),
      encodeURIComponent(bytes.toString()),
      ...(looksRandom(value) ? [bytes.toString('base64'), bytes.toString('hex')] : []),
      ...value.split(/\r?\n/).filter(looksRandom),
    ];
    for (const form of forms) this.#known.set(form, mask);
    this.#longestFirst = undefined;
  }

  /** Environment variables, headers or template values. */
  addSettings(settings: Settings): void {
    for (const [name, value = ''] of Object.entries(settings)) {
      for (const { password } of findPasswords(value))
        for (const form of [password, percentDecoded(password)]) this.add(form);
      if (!isSecretName(name)) continue;
      if (namesSecret(name)) this.add(value.replace(/^(?:Bearer|Basic) /i, ''));
      else this.#addDoubtful(value);
    }
  }

  /** Any variable that a command uses may hold a secret. Its value is shown as `$NAME`. */
  addCommand(command: string, env: Settings = {}): void {
    this.addSettings(env);
    for (const value of secretArguments(command)) this.#learn(value);
    for (const [, name = ''] of command.matchAll(/\$\{?(\w+)/g)) {
      const value = env[name] ?? '';
      if (looksRandom(value) && !value.startsWith('/')) this.#addDoubtful(value, `$${name}`);
    }
  }

  addScript(sql: string): void {
    if (this.#scripts.has(sql)) return;
    this.#scripts.add(sql);
    for (const literal of secretLiterals(sql.slice(0, maxScriptChars))) this.#learn(literal);
  }

  /** @param source the table, key or statement that the value comes from */
  addCell(column: string, value: string, source = ''): boolean {
    const isSecret = isSecretCell(column, value, source);
    if (isSecret) this.#learn(value);
    return isSecret;
  }

  /** For tests that share a process. */
  clear(): void {
    this.#known.clear();
    this.#doubtful.clear();
    this.#learned.clear();
    this.#latePattern = undefined;
    this.#scripts.clear();
    this.#longestFirst = undefined;
  }

  /** Replaces only the known secrets, and password hashes. */
  hide(text: string, isHidden: (secret: string) => boolean = () => true): string {
    this.#longestFirst ??= [...this.#known.keys()].sort((a, b) => b.length - a.length);
    const withoutKnown = this.#longestFirst.reduce((rest, secret) => {
      const prefix = secret.slice(0, prefixChars);
      if (!rest.includes(prefix) || !isHidden(secret)) return rest;
      const mask = (): string => this.#known.get(secret) ?? blot;
      const hidden = rest.replaceAll(secret, mask);
      if (prefix === secret) return hidden;
      return hidden.replace(new RegExp(`${escapeRegExp(prefix)}\\S*`, 'g'), mask);
    }, text);
    return withoutKnown.replace(passwordHashes, blot);
  }

  /** For the output of a program or a server. */
  text(text: string): string {
    for (const [name, value] of printedCells(text)) this.addCell(name, value);
    const named = redactSecrets(this.hide(text))
      .replace(/(authorization["']?\s*[:=]\s*["']?)[^\r\n"']+/gi, `$1${blot}`)
      .replace(new RegExp(`${webToken.source}[\\w-]*`, 'g'), blot)
      .replace(queryParameter, (all, before: string, name: string) =>
        namesSecret(name) ? before + blot : all,
      );
    return duplicateKeys.reduce(
      (rest, pattern) =>
        rest.replace(pattern, (value, name: string) => (this.addCell(name, value) ? blot : value)),
      this.#withoutMembers(named),
    );
  }

  /** For a command line, or its output. */
  command(text: string): string {
    return redactSecrets(this.hide(text)).replace(secretArgument, `$1${blot}`);
  }

  /** For the words of a command. */
  words(command: readonly string[]): readonly string[] {
    this.addCommand(command.join(' '));
    return command.map((word) => this.#hideCertain(word));
  }

  statement(sql: string): string {
    this.addScript(sql);
    const masked = withoutLiterals(sql, secretLiterals(sql));
    // What remains is JSON in a literal, or a string of MySQL in double quotes.
    return this.#withoutMembers(this.#hideCertain(masked), sql);
  }

  /** A file without the secrets that are written in these statements and commands of it. */
  source(text: string, statements: readonly string[], commands: readonly string[]): string {
    const own = new Redactor();
    for (const sql of statements) own.statement(sql);
    for (const command of commands) own.addCommand(command);
    return withoutLiterals(own.hide(text), statements.flatMap(secretLiterals));
  }

  /** A column, a field of a hash, or a path in JSON. @param source as in `addCell` */
  cell(column: string, value: string, source = ''): string {
    if (this.addCell(column, value, source)) return blot;
    const json = /^\s*[[{]/.test(value) ? parseJson(value) : undefined;
    if (json === undefined) return this.text(value);
    const masked = JSON.stringify(this.#member('', json));
    return masked === JSON.stringify(json) ? value : masked;
  }

  row(row: Row, source = ''): Row {
    const setting = row['name'] ?? row['key'] ?? row['setting'] ?? '';
    const nameOf = (column: string): string => (column === 'value' ? `${setting} value` : column);
    const cells = Object.entries(row);
    // Another column may repeat a secret.
    for (const [column, value] of cells) if (value) this.addCell(nameOf(column), value, source);
    return Object.fromEntries(
      cells.map(([column, value]) => [column, value && this.cell(nameOf(column), value, source)]),
    );
  }

  /** The last step before a report or record is saved: a secret may have become known after its text was made. */
  report<T>(report: T): T {
    const late = (this.#latePattern ??= new RegExp(
      [...this.#learned]
        .map((value) => escapeRegExp(value.slice(0, prefixChars)))
        .concat(passwordHash.source)
        .join('|'),
    ));
    return mapFields(report, /^/, (text, field) =>
      proseFields.test(field) || (!exactFields.test(field) && late.test(text))
        ? this.#hideCertain(text)
        : text,
    );
  }

  #withoutMembers(text: string, source = ''): string {
    return text.replace(quotedMember, (_, before: string, name: string, _quote, value: string) => {
      const isSecret = !value.startsWith('${') && this.addCell(name, value, source);
      return before + (isSecret ? blot : this.#withoutMembers(value, source));
    });
  }

  #member(path: string, value: unknown): unknown {
    if (typeof value === 'string') return this.cell(path, value);
    if (typeof value === 'number') return this.addCell(path, String(value)) ? blot : value;
    if (Array.isArray(value)) return value.map((item) => this.#member(path, item));
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [
        name,
        this.#member(`${path} ${name}`.trim(), item),
      ]),
    );
  }

  /** For text that is not the output of a program. */
  #hideCertain(text: string): string {
    return this.hide(text, (secret) => looksRandom(secret) && !this.#doubtful.has(secret));
  }

  #addDoubtful(value: string, mask?: string): void {
    if (!this.#known.has(value)) this.#doubtful.add(value);
    this.add(value, mask);
  }

  /** A word such as `approved` in a column `auth_status` must stay readable elsewhere. */
  #learn(value: string): void {
    if (!looksRandom(value) || this.#known.size >= maxLearnedValues) return;
    if (!this.#learned.has(value)) this.#latePattern = undefined;
    this.#learned.add(value);
    this.add(value);
  }
}

/** The secrets that are written in a command line or a URL, if they are unlike any word. */
function secretArguments(command: string): readonly string[] {
  const options = [...` ${command}`.matchAll(secretArgument)].flatMap(([, name = '', value = '']) =>
    /key\w*=$/i.test(name) && !namesSecret(name) ? [] : value.replace(/^(["'])(.*)\1$/s, '$2'),
  );
  const urls = command.match(/\w+:\/\/[^\s"']+/g) ?? [];
  return [...options, ...urls.flatMap(findPasswords).map(({ password }) => password)].filter(
    looksRandom,
  );
}

function percentDecoded(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (run) =>
    Buffer.from(run.replaceAll('%', ''), 'hex').toString(),
  );
}

function withoutLiterals(text: string, literals: readonly string[]): string {
  return literals.reduce((rest, literal) => rest.replaceAll(`'${literal}'`, `'${blot}'`), text);
}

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

/** What one part of this process learns to be secret, no other part may show. */
export const redactor = new Redactor();
