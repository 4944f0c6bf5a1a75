/** Marks the result of a run in which the user's programs had no private network. It completes "Not checked:". */
export const withoutIsolation = 'which other servers the program reached (--no-isolation)';
