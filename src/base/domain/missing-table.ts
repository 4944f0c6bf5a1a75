/** Whether the output of a program or a database says that a table is missing. It only chooses a hint. */
export function lacksTable(failure: string): boolean {
  return /(?:relation|table) \S+ (?:does not|doesn't) exist/i.test(failure);
}
