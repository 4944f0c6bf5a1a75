/** The credentials that a test learns while it runs: captured values, cookies and fields of requests. */
import { maskName } from '../../chaos/proxy/mask.ts';
import { escapeRegExp } from '../../base/domain/glob.ts';
import { blot } from '../../base/domain/redact.ts';

/** Replacing a shorter value would damage ordinary text. */
export const minSecretChars = 4;

/** A longer secret may have been cut short, so its beginning is enough. */
const prefixChars = 60;

/** What the masking of a key leaves of a secret is hidden if it is this long. */
const minNameChars = 8;
/** The fields of reports and records that may quote a key or a path. */
const quotingFields =
  /^(?:request|text|table|names?|objects|conflicts|detail|message|note|fact|notCovered|interleaving|speedHints|background|ignore|busyLock|warnings|summary)$/;

export class Secrets {
  /** Those that do not look random, so that they stay readable in a key such as `session:TOKEN`. */
  readonly #names = new Set<string>();
  /** The longest first, because one may contain another. */
  #values: string[] = [];

  add(value: string): void {
    if (value.length < minSecretChars || /^(?:true|false|null)$/.test(value)) return;
    if (maskName(value).replaceAll('*', '').length >= minNameChars)
      this.#names.add(maskName(value));
    const forms = [
      value,
      JSON.stringify(value).slice(1, -1),
      new URLSearchParams({ '': value }).toString().slice(1),
      encodeURIComponent(Buffer.from(value).toString()),
    ];
    this.#values = [...new Set([...this.#values, ...forms])].sort((a, b) => b.length - a.length);
  }

  /** Hides secrets in the names of keys and paths that a report, a record or a line of text quotes. */
  hideInNames<T>(value: T, field = 'text'): T {
    if (this.#names.size === 0 || value === null) return value;
    if (typeof value === 'string')
      return (
        quotingFields.test(field)
          ? [...this.#names].reduce<string>((rest, name) => rest.replaceAll(name, blot), value)
          : value
      ) as T;
    if (Array.isArray(value))
      return value.map((item: unknown) => this.hideInNames(item, field)) as T;
    if (typeof value !== 'object') return value;
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, this.hideInNames(item as unknown, key)]),
    ) as T;
  }

  hide(text: string): string {
    return this.#values.reduce((rest, value) => {
      const hidden = rest.replaceAll(value, blot);
      const prefix = value.slice(0, prefixChars);
      if (!hidden.includes(prefix) || prefix === value) return hidden;
      return hidden.replace(new RegExp(`${escapeRegExp(prefix)}\\S*`, 'g'), blot);
    }, text);
  }
}
