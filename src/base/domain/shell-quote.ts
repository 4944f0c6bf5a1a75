/** Quotes one argument for a POSIX shell. Words that need no quotes stay as they are. */
export function shellQuote(argument: string): string {
  // zsh replaces `=name` with the path of that program.
  if (/^(?!=)[\w%+,./:=@-]+$/.test(argument)) return argument;
  return `'${argument.replaceAll("'", "'\\''")}'`;
}
