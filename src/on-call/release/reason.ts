/** Rejects text without letters or digits, such as the `…` placeholder of a suggested command. */
export function isReason(text: string): boolean {
  return /[\p{L}\p{N}]/u.test(text);
}
