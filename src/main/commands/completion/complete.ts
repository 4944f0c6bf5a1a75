/** Derives completions for the last word from the command definitions. */
import type { Argument, Command, Option } from 'commander';

/** Makes the shell complete file names. */
const filesWanted = [':file'];

/** Kinds of value that require a lookup. */
export type Wanted =
  | 'lock'
  | 'target'
  | 'context'
  | 'lab'
  | 'convention'
  | 'check'
  | 'column'
  | 'fault'
  | 'invariant'
  | 'duration';

/**
 * Completes the last of `words`, which may be empty. `words` excludes the program name. Returns
 * lines of `word<TAB>description`, the single line `:file`, or the kind of value to look up.
 */
export function completeWords(
  program: Command,
  words: readonly string[],
): readonly string[] | Wanted {
  const current = words.at(-1) ?? '';
  const place = placeAfter(program, words.slice(0, -1));
  const { command, pending } = place;
  if (pending !== undefined && isValueOf(pending, current))
    return matching(valuesOf(pending), current);
  if (current.startsWith('-') && !place.onlyOperands) return matching(optionsOf(command), current);
  if (place.operands === 0 && command.commands.length > 0) {
    return matching(commandsOf(command), current);
  }
  const argument = argumentAt(command, place.operands);
  return argument === undefined ? [] : matching(valuesOf(argument), current);
}

interface Place {
  readonly command: Command;
  /** The option whose value comes next. */
  readonly pending: Option | undefined;
  readonly operands: number;
  /** `--` has been typed. */
  readonly onlyOperands: boolean;
}

function placeAfter(program: Command, words: readonly string[]): Place {
  let place: Place = { command: program, pending: undefined, operands: 0, onlyOperands: false };
  for (const word of words) place = step(place, word);
  return place;
}

function step(place: Place, word: string): Place {
  if (place.pending !== undefined) {
    const next = { ...place, pending: undefined };
    return isValueOf(place.pending, word) ? next : step(next, word);
  }
  if (word === '--') return { ...place, onlyOperands: true };
  if (word.startsWith('-') && !place.onlyOperands) {
    const option = place.command.options.find(
      (known) => known.long === word || known.short === word,
    );
    return option && (option.required || option.optional) ? { ...place, pending: option } : place;
  }
  const sub = place.operands === 0 ? find(place.command, word) : undefined;
  return sub === undefined
    ? { ...place, operands: place.operands + 1 }
    : { ...place, command: sub, operands: 0 };
}

/** An optional value is left out if another option follows. */
function isValueOf({ required }: Option, word: string): boolean {
  return required || !word.startsWith('-');
}

function find(command: Command, name: string): Command | undefined {
  return command.commands.find((sub) => sub.name() === name);
}

/** A variadic last argument covers all remaining positions. */
function argumentAt(command: Command, index: number): Argument | undefined {
  const taken = command.registeredArguments;
  const last = taken.at(-1);
  return taken[index] ?? (last?.variadic === true ? last : undefined);
}

/** Keyed by argument name or long option name. */
const requested: Readonly<Record<string, Wanted>> = {
  name: 'lock',
  id: 'lab',
  target: 'target',
  context: 'context',
  convention: 'convention',
  check: 'check',
  skip: 'check',
  'allow-unknown': 'check',
  confirm: 'lock',
  matrix: 'column',
  allow: 'fault',
  invariant: 'invariant',
  observe: 'duration',
};

function valuesOf(taker: Option | Argument): readonly string[] | Wanted {
  if (taker.argChoices !== undefined) return taker.argChoices;
  const wanted = new Map(Object.entries(requested)).get(taker.name());
  if (wanted !== undefined) return wanted;
  const label = 'flags' in taker ? taker.flags : taker.name();
  return /\b(?:file|folder|path|dir|history|scenario)s?\b/i.test(label) ? filesWanted : [];
}

function optionsOf(command: Command): readonly string[] {
  return command
    .createHelp()
    .visibleOptions(command)
    .map((option) => candidate(option.long ?? option.short ?? '', option.description));
}

function commandsOf(command: Command): readonly string[] {
  const help = command.createHelp();
  return help
    .visibleCommands(command)
    .map((sub) => candidate(sub.name(), help.subcommandDescription(sub)));
}

/** Keeps only the description's first line, because each candidate is one line. */
function candidate(word: string, description: string): string {
  return `${word}\t${description.split('\n', 1)[0] ?? ''}`;
}

function matching(
  candidates: readonly string[] | Wanted,
  start: string,
): readonly string[] | Wanted {
  if (typeof candidates === 'string' || candidates === filesWanted) return candidates;
  return candidates.filter((line) => line.startsWith(start));
}
