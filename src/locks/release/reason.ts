/** Whether it gives a reason: the `…` of a printed command, pasted as it was, gives none. */
export function isReason(text: string): boolean {
  return /[\p{L}\p{N}]/u.test(text);
}
