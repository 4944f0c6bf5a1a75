/** Escapes text for terminals, shells, XML and Markdown. */
import { lazyPackage } from '../lazy-package.ts';

const entities = lazyPackage('entities/escape');

/**
 * Escapes text that is not already a `Text`, such as library errors and command line arguments.
 * Keeps line breaks, and escapes all other control, format and separator characters.
 */
export function printable(text: string): string {
  return text.replace(/[^\P{C}\n]|[\p{Zl}\p{Zp}]/gu, (char) => {
    const code = char.codePointAt(0) ?? 0;
    return code < 0x80 ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u{${code.toString(16)}}`;
  });
}

export { shellQuote } from '../../domain/shell-quote.ts';

/** Text for XML content and attributes. Characters that XML 1.0 cannot carry become escapes. */
export function escapeXml(text: string): string {
  return entities().escapeUTF8(printable(text)).replaceAll('\n', '&#10;');
}

/** Text for a Markdown line or table cell: nothing in it is markup, and it stays on one line. */
export function escapeMarkdown(text: string): string {
  return printable(text)
    .replace(/[\\`*_{}[\]<>#|~!&]/g, '\\$&')
    .replaceAll('\n', ' ');
}
