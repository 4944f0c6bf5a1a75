/** The credentials that a test learns while it runs: captured values, cookies and fields of requests. */
import { blot } from '../../domain/redact.ts';

/** Replacing a shorter value would damage ordinary text. */
export const minSecretChars = 4;

/** A longer secret may have been cut short, so its beginning is enough. */
const prefixChars = 60;

export class Secrets {
  /** The longest first, because one may contain another. */
  #values: string[] = [];

  add(value: string): void {
    if (value.length < minSecretChars || /^(?:true|false|null)$/.test(value)) return;
    const forms = [
      value,
      JSON.stringify(value).slice(1, -1),
      new URLSearchParams({ '': value }).toString().slice(1),
      encodeURIComponent(Buffer.from(value).toString()),
    ];
    this.#values = [...new Set([...this.#values, ...forms])].sort((a, b) => b.length - a.length);
  }

  hide(text: string): string {
    return this.#values.reduce((rest, value) => {
      const hidden = rest.replaceAll(value, blot);
      const prefix = value.slice(0, prefixChars);
      if (!hidden.includes(prefix) || prefix === value) return hidden;
      return hidden.replace(new RegExp(`${prefix.replace(/\W/g, '\\$&')}\\S*`, 'g'), blot);
    }, text);
  }
}
