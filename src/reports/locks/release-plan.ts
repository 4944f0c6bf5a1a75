/** A release plan for people: which server, what would be deleted, every guard, and what to do next. */
import type { Paint } from '../../platform/terminal/paint.ts';
import { displayWidth, hang, padCells } from '../../platform/terminal/width.ts';

/** One guard as shown. */
export interface ShownGuard {
  readonly name: string;
  readonly level: 'hard' | 'soft' | 'info';
  readonly state: 'ok' | 'warn' | 'refused' | 'unknown';
  readonly text: string;
  readonly remedy?: string;
  /** Does what the remedy says: a line of its own, to be copied whole. */
  readonly command?: string;
  /** Only the operator's word is missing: the remedy completes the command. */
  readonly consent?: true;
}

export interface ShownPlan {
  readonly lock: string;
  readonly server: string;
  /** It will be carried out, or would have been: otherwise it is only a plan. */
  readonly executing: boolean;
  readonly holders: string;
  readonly deletes: readonly {
    readonly record: string;
    readonly condition: string;
    readonly writes?: string;
  }[];
  readonly replaces: boolean;
  /** What a second step would do. */
  readonly afterwards: string | undefined;
  readonly wakes: readonly string[];
  readonly atomicity: string;
  readonly warnings: readonly string[];
  readonly guards: readonly ShownGuard[];
  /** Names and reasons of overridden guards. */
  readonly overrides: ReadonlyMap<string, string>;
  readonly refusedBy: readonly ShownGuard[];
  /** Width of the terminal; undefined: there is none, and no line is broken. */
  readonly columns: number | undefined;
  /** Command that would execute exactly this plan, with room for each reason that is missing. */
  readonly next: string;
}

const stateWords = { ok: 'ok', warn: 'warn', refused: 'REFUSED', unknown: 'UNKNOWN' } as const;

const paints = { ok: 'good', warn: 'warn', refused: 'bad', unknown: 'warn' } as const;

/** The plan as lines, without line breaks. */
export function planLines(plan: ShownPlan, paint: Paint): readonly string[] {
  const only = plan.executing ? '' : ' Nothing is changed without --execute.';
  const acts = plan.deletes.map(({ record, condition, writes }) => {
    const verb = plan.replaces ? 'replace' : 'delete';
    const act = writes === undefined ? `${verb} ${record}` : `write ${writes} to ${record}`;
    return `Would ${act} if ${condition}.`;
  });
  const reported =
    plan.wakes.length === 0
      ? 'Would send no message: waiters poll or watch by themselves, or none are known.'
      : `Would then send: ${plan.wakes.join('; ')}.`;
  const { afterwards } = plan;
  const broken = (line: string): readonly string[] => hang(line, 2, plan.columns);
  const { holders: who, server } = plan;
  return [
    ...broken(`Plan for ${paint.heading(plan.lock)}, holder ${who}, on ${server}.${only}`),
    ...guardLines(plan, paint),
    ...[...acts, reported, `Atomic: ${plan.atomicity}`].flatMap(broken),
    ...(afterwards === undefined ? [] : broken(paint.warn(`Then would ${afterwards}.`))),
    ...plan.warnings.flatMap((text) => hang(paint.warn(`warning  ${text}`), 9, plan.columns)),
    ...verdict(plan, paint),
  ];
}

const wordCells = 8;

/** What is in order takes little room, two in a line; what is not has a line with its name. */
function guardLines(plan: ShownPlan, paint: Paint): readonly string[] {
  const fine = plan.guards.filter((guard) => guard.state === 'ok');
  const others = plan.guards.filter((guard) => guard.state !== 'ok');
  const width = Math.max(0, ...others.map((guard) => guard.name.length));
  return [
    ...pairs(
      fine.map((guard) => guard.text),
      Math.floor((plan.columns ?? 100) / 2) - wordCells - 4,
    ).flatMap((texts) =>
      hang(
        `  ${texts.map((text) => `${paint.good(padCells('ok', wordCells))}  ${text}`).join('')}`.trimEnd(),
        wordCells + 4,
        plan.columns,
      ),
    ),
    ...others.flatMap((guard) =>
      hang(guardLine(guard, plan, width, paint), wordCells + width + 6, plan.columns),
    ),
  ];
}

/** Texts that are too long for `cells` have a row of their own; the others two in a row, padded. */
function pairs(texts: readonly string[], cells: number): readonly (readonly string[])[] {
  const rows = texts.filter((text) => displayWidth(text) > cells).map((text) => [text]);
  const short = texts.filter((text) => displayWidth(text) <= cells);
  for (let at = 0; at < short.length; at += 2) {
    const [left = '', ...right] = short.slice(at, at + 2);
    rows.push([padCells(left, cells + 2), ...right]);
  }
  return rows;
}

function guardLine(guard: ShownGuard, plan: ShownPlan, width: number, paint: Paint): string {
  const reason = plan.overrides.get(guard.name);
  const word = padCells(reason === undefined ? stateWords[guard.state] : 'overrode', wordCells);
  const text = reason === undefined ? guard.text : `${guard.text}; overridden: ${reason}`;
  return `  ${paint[paints[guard.state]](word)}  ${padCells(guard.name, width)}  ${text}`;
}

function verdict(plan: ShownPlan, paint: Paint): readonly string[] {
  const { refusedBy, columns } = plan;
  if (refusedBy.length === 0) {
    // The first line of a plan may have left the screen: the question below says where it acts.
    if (plan.executing) return hang(paint.good(`May be executed on ${plan.server}.`), 2, columns);
    return [`${paint.good('May be executed.')} Next:`, `  ${plan.next}`];
  }
  const names = refusedBy.map(({ name }) => name).join(', ');
  const refused = hang(paint.bad(`REFUSED by ${names}.`), 2, columns);
  const final = refusedBy.filter(({ level, consent }) => level === 'hard' && consent !== true);
  if (final.length === 0) {
    return [
      ...refused,
      ...refusedBy.flatMap((guard) => remedyLines(guard, columns)),
      'If it must go all the same, say why in place of each "…":',
      `  ${plan.next}`,
    ];
  }
  // While one refuses that nothing overrides, what would help against the others is beside the point.
  const hard = `No override helps against ${final.map(({ name }) => name).join(', ')}.`;
  return [
    ...refused,
    ...hang(hard, 2, columns),
    ...final.flatMap((guard) => remedyLines(guard, columns)),
  ];
}

function remedyLines(
  { name, remedy, command }: ShownGuard,
  columns: number | undefined,
): readonly string[] {
  if (remedy === undefined) return [];
  const help = hang(`  ${name}: ${remedy}`, 4, columns);
  return command === undefined ? help : [...help, `    ${command}`];
}
