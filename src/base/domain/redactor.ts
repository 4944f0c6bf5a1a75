/**
 * The one redactor of `run` and `test`. A secret is recognized by its source: any setting, and any column
 * that the user has not asked for. In the output of a program, only its name can reveal a further one.
 * Only text for people passes through it: verdicts are made from the values, or from their digests.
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
import { mapFields } from './map-fields.ts';
import { isShortValue, isTrivialValue, possibleSecrets, randomParts } from './possible-secrets.ts';
import { QueryColumns } from './query-columns.ts';

type Settings = Readonly<Record<string, string | undefined>>;
type Row = Readonly<Record<string, string | null>>;

/** Replacing a shorter value would damage ordinary text. */
const minSecretChars = 4;
/** A longer secret may have been cut short, so its beginning is enough. */
const prefixChars = 60;
/** Each trial may generate new tokens. Beyond this, they are hidden only by their column. */
const maxLearnedValues = 1000;
const maxJsonDepth = 16;
/** Of a dump, only the beginning is searched. */
const maxScriptChars = 200_000;

/** An option or a variable that usually takes a secret, and its value unless that is a variable. */
const secretArgument =
  /((?:\s(?:-a|--[\w-]{0,40}(?:pass|token|secret|auth|api-?key)[\w-]{0,40})|\bsshpass\s+-p|\bBearer)[\s=]+|\s(?:-u|--user)[\s=]{1,8}[^\s:]+:(?!\/\/)|\b\w{0,60}(?:pass|token|secret|auth|key)\w{0,60}=)(?!"?\$|-)("[^"]*"|'[^']*'|[^\s"']+)/gi;
const queryParameter = /([?&]([\w.-]{1,60})=)[^&\s"']+/g;
/** In JSON, or as Python, Ruby and Node.js print a map. */
const quotedMember =
  /(?<![\w-])(([\w-]{1,60})\\?["']?\s?(?::|=>?)\s?(\\?["']))((?:(?!\3)(?:\\.|[^\\\n]))+)(?=\3)/g;
/** The errors of PostgreSQL and of MySQL for a duplicate key. */
const duplicateKeys = [
  /(?<=Key \((?<name>[^()]*)\)=\()[^()]*/g,
  /(?<=Duplicate entry ')[^\n]{0,256}?(?=' for key '(?<name>[^']*))/g,
];
/** The errors of PostgreSQL and of MySQL that quote a whole row, or a value of the wrong type. */
const quotedRow = /(Failing row contains ).*/g;
const wrongValue = /((?:invalid input (?:syntax|value) for|ncorrect) [\w ]{1,40}: ["'])([^"'\n]*)/g;
/** Reports and printed commands need these, and no platform puts a secret there. */
const publicVariable = /^(?:env\.)?(?:PATH|HOME|PWD|USER|LOGNAME|HOSTNAME|SHELL|TERM|LANG|TZ)$/;
/** The fields of reports and records that quote other programs or their requests. */
const proseFields = /^(?:detail|message|note|fact|hint|failure|problems|warnings|request|text)$/;
/** Verdicts, digests and replays depend on these. */
const exactFields = /^(?:id|runId|key|owner|token|lock|path|folder|tree|log)$/;
const passwordHashes = new RegExp(passwordHash, 'g');

export class Redactor {
  /** Every form of each known secret, with that secret and its replacement. */
  readonly #known = new Map<string, { readonly value: string; readonly mask: string }>();
  /** From a variable such as `LOCK_KEY`, whose value may be a name that a report must show. */
  readonly #doubtful = new Set<string>();
  /** Those of them that nothing but their source makes a secret. */
  readonly #unnamed = new Set<string>();
  /** Found in data, so possibly after a text that quotes them was made. */
  readonly #learned = new Set<string>();
  readonly #scripts = new Set<string>();
  /** The forms by their first characters, so that one pass over a text finds those that it may contain. */
  readonly #byStart = new Map<string, Set<string>>();
  #latePattern: RegExp | undefined;

  add(value: string, mask = blot): void {
    if (value.length < minSecretChars || /^(?:true|false|null|\*+)$/.test(value)) return;
    this.#doubtful.delete(value);
    this.#unnamed.delete(value);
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
    for (const form of forms) {
      const start = form.slice(0, minSecretChars);
      this.#known.set(form, { value, mask });
      this.#byStart.set(start, (this.#byStart.get(start) ?? new Set<string>()).add(form));
    }
  }

  /**
   * Variables or the settings of a file. Any of their values may be a secret, whatever its name.
   * @param folder a value that is part of this path is none
   */
  addEnvironment(settings: Settings, folder: string): void {
    this.addSettings(settings);
    const isNew = (value: string): boolean => !this.#known.has(value) && !folder.includes(value);
    for (const [name, value = ''] of Object.entries(settings)) {
      if (publicVariable.test(name)) continue;
      const { random, doubtful } = possibleSecrets(value);
      for (const one of random) if (!folder.includes(one)) this.add(one);
      for (const one of doubtful.filter(isNew)) {
        this.#addDoubtful(one);
        this.#unnamed.add(one);
      }
    }
  }

  /** A file in an unknown format. */
  addFile(text: string): void {
    for (const part of randomParts(text)) this.add(part);
  }

  /** Headers or template values, whose names say which of them are secret. */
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
    this.#unnamed.clear();
    this.#learned.clear();
    this.#latePattern = undefined;
    this.#scripts.clear();
    this.#byStart.clear();
  }

  /** Replaces only the known secrets, and password hashes. */
  hide(text: string, isHidden: (secret: string) => boolean = () => true): string {
    const found = new Set<Iterable<string> | undefined>();
    for (let at = 0; at < text.length; at += 1)
      found.add(this.#byStart.get(text.slice(at, at + minSecretChars)));
    const longestFirst = [...found]
      .flatMap((forms = []) => [...forms])
      .sort((a, b) => b.length - a.length);
    const withoutKnown = longestFirst.reduce((rest, secret) => {
      const prefix = secret.slice(0, prefixChars);
      const known = this.#known.get(secret);
      if (known === undefined || !rest.includes(prefix) || !isHidden(known.value)) return rest;
      const mask = (): string => known.mask;
      const hidden = rest.replaceAll(secret, mask);
      if (prefix === secret) return hidden;
      return hidden.replace(new RegExp(`${escapeRegExp(prefix)}\\S*`, 'g'), mask);
    }, text);
    return withoutKnown.replace(passwordHashes, blot);
  }

  /** For the output of a program or a server. */
  text(text: string): string {
    return this.#redact(text, () => true);
  }

  /** For a name or a message of fencepost. A setting that could be the name of a lock stays readable. */
  message(text: string): string {
    return this.#redact(text, (secret) => !this.#unnamed.has(secret));
  }

  #redact(text: string, isHidden: (secret: string) => boolean): string {
    for (const [name, value] of printedCells(text)) this.addCell(name, value);
    const named = redactSecrets(this.hide(text, isHidden))
      .replace(quotedRow, `$1(${blot})`)
      .replace(wrongValue, (all, before: string, value: string) =>
        isShortValue(value) ? all : before + blot,
      )
      .replace(/(authorization["']?\s*[:=]\s*["']?)[^\r\n"']+/gi, `$1${blot}`)
      .replace(new RegExp(`${webToken.source}[\\w-]*`, 'g'), blot)
      .replace(queryParameter, (all, before: string, name: string) =>
        namesSecret(name) ? before + blot : all,
      );
    return duplicateKeys.reduce(
      (rest, pattern) =>
        rest.replace(pattern, (value, name: string) =>
          this.addCell(name, value) || !value.split(', ').every(isShortValue) ? blot : value,
        ),
      this.#withoutMembers(named),
    );
  }

  /** For a command line, or its output. */
  command(text: string): string {
    return redactSecrets(this.hide(text, (secret) => !this.#unnamed.has(secret))).replace(
      secretArgument,
      `$1${blot}`,
    );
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

  /** A column that the user has asked for. @param source as in `addCell` */
  cell(column: string, value: string, source = ''): string {
    if (this.addCell(column, value, source)) return blot;
    const json = /^\s*[[{]/.test(value) ? parseJson(value) : undefined;
    // A document or a record may hold a whole row, as that of `SELECT to_json(users)` does.
    if (json === undefined)
      return this.text(/^[{"]*\(.*\)[}"]*$/s.test(value) ? withoutFields(value) : value);
    const masked = JSON.stringify(this.#member([column], json, new QueryColumns(source)));
    return masked.includes(blot) || masked !== JSON.stringify(json) ? masked : value;
  }

  /** A row that a query returned. @param asked further columns that the user has asked for */
  row(row: Row, query: string, asked: readonly string[] = []): Row {
    const setting = row['name'] ?? row['key'] ?? row['setting'] ?? '';
    const nameOf = (column: string): string => (column === 'value' ? `${setting} value` : column);
    const cells = Object.entries(row);
    // Another column may repeat a secret.
    for (const [column, value] of cells) if (value) this.addCell(nameOf(column), value, query);
    const columns = new QueryColumns(query);
    const shown = (column: string, value: string, at: number): string =>
      asked.includes(column) || columns.shows(column, value, at === 0)
        ? this.cell(nameOf(column), value, query)
        : blot;
    return Object.fromEntries(
      cells.map(([column, value], at) => [column, value && shown(column, value, at)]),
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

  #member(path: readonly string[], value: unknown, columns: QueryColumns): unknown {
    if (typeof value === 'string' || typeof value === 'number') {
      const text = String(value);
      if (this.addCell(path.join(' '), text) || !columns.shows(path.at(-1) ?? '', text))
        return blot;
      return typeof value === 'number' ? value : this.text(value);
    }
    if (typeof value !== 'object' || value === null) return value;
    if (path.length > maxJsonDepth) return blot;
    if (Array.isArray(value))
      return value.map((item) => this.#member(['', ...path], item, columns));
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [
        name,
        this.#member([...path, name], item, columns),
      ]),
    );
  }

  /** For text that is not the output of a program. */
  #hideCertain(text: string): string {
    return this.hide(text, (secret) => looksRandom(secret) && !this.#doubtful.has(secret));
  }

  #addDoubtful(value: string, mask?: string): void {
    const isDoubtful = !this.#known.has(value) || this.#doubtful.has(value);
    this.add(value, mask);
    if (isDoubtful) this.#doubtful.add(value);
  }

  /** A word such as `approved` in a column `auth_status` must stay readable elsewhere. */
  #learn(value: string): void {
    if (!looksRandom(value) || this.#learned.size >= maxLearnedValues) return;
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
  const urls = command.match(/\b\w+:\/\/[^\s"']+/g) ?? [];
  return [...options, ...urls.flatMap(findPasswords).map(({ password }) => password)].filter(
    looksRandom,
  );
}

/** PostgreSQL writes a record as `(1,anna,"a b")`, without the names of its fields. */
function withoutFields(record: string): string {
  return record.replace(/[^,(){}]+/g, (field) => (isTrivialValue(field) ? field : blot));
}

function percentDecoded(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (run) =>
    Buffer.from(run.replaceAll('%', ''), 'hex').toString(),
  );
}

function withoutLiterals(text: string, literals: readonly string[]): string {
  return literals.reduce((rest, literal) => rest.replaceAll(`'${literal}'`, `'${blot}'`), text);
}

/** What one part of this process learns to be secret, no other part may show. */
export const redactor = new Redactor();
