/** Renders a release plan: the server, the deletions, the guards and the next step. */
import type { ReleaseEffect } from '../../locks/model/effect.ts';
import type { ChainLink } from '../../locks/model/holder.ts';
import type { LockJob } from '../../locks/model/job.ts';
import type { RowPreview } from '../../locks/model/row.ts';
import type { Ability } from '../../locks/model/server-info.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { hang, padCells } from '../../base/platform/terminal/width.ts';
import { chainLines } from './chain.ts';
import { jobLine } from './job.ts';

export interface ShownGuard {
  readonly name: string;
  readonly level: 'hard' | 'soft' | 'info';
  readonly state: 'ok' | 'warn' | 'refused' | 'unknown';
  readonly text: string;
  readonly remedy?: string;
  /** A command that applies the remedy. It gets its own line for copying. */
  readonly command?: string;
  /** Only the operator's consent is missing. The remedy completes the command. */
  readonly consent?: true;
  /** See `Guard`. */
  readonly unverifiable?: true;
  readonly settledBy?: 'holder-stopped';
}

export interface ShownPlan {
  readonly lock: string;
  readonly server: string;
  /** Execution was requested, even if a guard refuses it. False for a dry run. */
  readonly executing: boolean;
  /** The operator will be asked about each refusal. */
  readonly asks?: boolean;
  readonly holders: string;
  readonly job?: LockJob | undefined;
  readonly deletes: readonly {
    readonly record: string;
    readonly condition: string;
    readonly writes?: string;
  }[];
  readonly replaces: boolean;
  readonly row?: RowPreview | undefined;
  /** `deletes` names a session. */
  readonly endsSession?: boolean;
  /** What is known about the lock and its holder. */
  readonly evidence?: string;
  readonly chain?: readonly ChainLink[] | undefined;
  /** Guards that the operator's confirmation covers. */
  readonly unverified?: readonly ShownGuard[];
  /** Why the holder is not known to have stopped. */
  readonly doubt?: string | undefined;
  /** The operator has yet to say that it has. */
  readonly needsStatement?: boolean;
  /** What a second step would do. */
  readonly afterwards: string | undefined;
  readonly wakes: readonly string[];
  readonly atomicity: string;
  readonly warnings: readonly string[];
  readonly routineWarnings?: readonly string[] | undefined;
  /** The one thing that the operator must make sure of. */
  readonly check?: string;
  readonly effects?: readonly ReleaseEffect[] | undefined;
  readonly undo?: Ability | undefined;
  readonly guards: readonly ShownGuard[];
  /** Names and reasons of overridden guards. */
  readonly overrides: ReadonlyMap<string, string>;
  readonly refusedBy: readonly ShownGuard[];
  /** Guards that do not refuse the plan, but that `next` overrides too. */
  readonly alsoNeeded?: readonly ShownGuard[];
  /** Terminal width. Undefined disables wrapping. */
  readonly columns: number | undefined;
  /** The command that executes this plan, with a placeholder for each missing reason. */
  readonly next: string;
}

const unverifiedHeading =
  'Cannot be verified for this kind of lock (your confirmation covers this):';

const stateWords = { ok: 'ok', warn: 'warn', refused: 'REFUSED', unknown: 'UNKNOWN' } as const;

const paints = { ok: 'good', warn: 'warn', refused: 'bad', unknown: 'warn' } as const;

export type ShownVerdict = Pick<
  ShownPlan,
  | 'guards'
  | 'unverified'
  | 'refusedBy'
  | 'alsoNeeded'
  | 'overrides'
  | 'asks'
  | 'needsStatement'
  | 'executing'
  | 'server'
  | 'columns'
  | 'next'
>;

export function jobLines({ job }: ShownPlan): readonly string[] {
  return job === undefined ? [] : [`${jobLine(job)}.`];
}

function doubtLines({ doubt }: ShownPlan, paint: Paint): readonly string[] {
  return doubt === undefined ? [] : [paint.warn(doubt)];
}

function heading({ lock, holders, server, executing }: ShownPlan, paint: Paint): string {
  const only = executing ? '' : ' Nothing is changed without --execute.';
  return `Plan for ${paint.heading(lock)}, holder ${holders}, on ${server}.${only}`;
}

/** What would change, and whether that can be undone. */
export function changeLines(
  { deletes, endsSession, replaces, row, undo, effects }: ShownPlan,
  isBrief: boolean,
): readonly string[] {
  const removal = endsSession === true ? 'end' : 'delete';
  const acts = deletes.map(({ record, condition, writes }) => {
    if (isBrief && row !== undefined)
      return `Would ${row.after ? 'update' : 'delete'} ${record}, unless it has changed hands.`;
    if (isBrief && endsSession === true) return `Would end ${record}.`;
    const act =
      writes === undefined
        ? `${replaces ? 'replace' : removal} ${record}`
        : `write ${writes} to ${record}`;
    return `Would ${act} if ${condition}.`;
  });
  const last = acts.pop();
  const reversal =
    undo === undefined
      ? ''
      : undo.can
        ? ' This can be undone.'
        : ` This cannot be undone: ${undo.reason}.`;
  return last === undefined
    ? []
    : [...acts, last + reversal, ...rowLines(row), ...effectLines(effects)];
}

/** Lost work is left to the lines about the session and the observation. */
export function effectLines(effects: readonly ReleaseEffect[] = []): readonly string[] {
  return effects.filter(({ harm }) => harm !== 'loses-work').map(({ text }) => `Effect: ${text}.`);
}

export function namesOf(guards: readonly ShownGuard[]): string {
  return guards.map(({ name }) => name).join(', ');
}

export function finalRefusals({ refusedBy }: ShownVerdict): readonly ShownGuard[] {
  return refusedBy.filter(({ level, consent }) => level === 'hard' && consent !== true);
}

function notableGuards({ guards, unverified = [] }: ShownVerdict): readonly ShownGuard[] {
  return guards
    .filter((guard) => guard.state !== 'ok' && !unverified.includes(guard))
    .filter(({ level, state }) => level !== 'info' || state !== 'unknown');
}

/** Returns the whole plan, one string per line. */
export function planLines(plan: ShownPlan, paint: Paint): readonly string[] {
  const reported = plan.wakes.length === 0 ? [] : [`Would then send: ${plan.wakes.join('; ')}.`];
  const { afterwards, evidence = '', unverified = [] } = plan;
  const broken = (line: string): readonly string[] => hang(line, 2, plan.columns);

  return [
    ...[...doubtLines(plan, paint), heading(plan, paint)].flatMap(broken),
    ...jobLines(plan).flatMap(broken),
    ...(plan.check === undefined ? [] : broken(paint.warn(`Check: ${plan.check}`))),
    ...(evidence === '' ? [] : broken(`Evidence: ${evidence}.`)),
    ...chainLines(plan.chain ?? []).flatMap((line) => hang(`    ${line}`, 8, plan.columns)),
    ...guardLines(plan, paint),
    ...[...changeLines(plan, false), ...reported, `Atomic: ${plan.atomicity}`].flatMap(broken),
    ...(afterwards === undefined ? [] : broken(paint.warn(`Then would ${afterwards}.`))),
    ...plan.warnings.flatMap((text) => hang(paint.warn(`warning  ${text}`), 9, plan.columns)),
    ...(unverified.length === 0 ? [] : broken(paint.warn(unverifiedHeading))),
    ...unverified.flatMap(({ text }) => hang(`  - ${text}`, 4, plan.columns)),
    ...verdict(plan, paint),
  ];
}

function rowLines(row: RowPreview | undefined): readonly string[] {
  if (row === undefined || row.needsValues) return [];
  return [
    `  before: ${row.before.join(', ')}`,
    ...(row.after ? [`  after:  ${row.after.join(', ')}`] : []),
  ];
}

const wordCells = 8;

/** Passed guards are counted. An informational guard without a finding appears only in JSON. */
function guardLines(plan: ShownPlan, paint: Paint): readonly string[] {
  const passed = plan.guards.filter(({ state }) => state === 'ok');
  return [
    `  ${paint.good(padCells('ok', wordCells))}  ${passed.length} guards passed (-o json lists them)`,
    ...notableGuards(plan).flatMap((guard) =>
      hang(guardLine(guard, plan, paint), wordCells + 4, plan.columns),
    ),
  ];
}

function guardLine(guard: ShownGuard, plan: ShownVerdict, paint: Paint): string {
  const reason = plan.overrides.get(guard.name);
  const isAsked = plan.asks === true && plan.refusedBy.some(({ name }) => name === guard.name);
  const state = isAsked ? 'CONFIRM' : stateWords[guard.state];
  const word = padCells(reason === undefined ? state : 'overrode', wordCells);
  const override = reason === undefined ? '' : `; overridden: ${reason}`;
  return `  ${paint[paints[guard.state]](word)}  ${withGuardName(guard)}${override}`;
}

/** The name comes last, because it states what the guard requires, and not what it found. */
export function withGuardName({ name, text }: Pick<ShownGuard, 'name' | 'text'>): string {
  return `${text} (guard ${name})`;
}

function verdict(plan: ShownVerdict, paint: Paint): readonly string[] {
  const { refusedBy, alsoNeeded = [], columns } = plan;
  if (refusedBy.length === 0 || plan.asks === true) {
    if (plan.needsStatement === true) {
      return plan.executing
        ? hang(paint.warn(`The release on ${plan.server} needs your answer.`), 2, columns)
        : ['If the holder has stopped, replace "…" with what you checked:', `  ${plan.next}`];
    }
    // Repeat the server before the prompt, because the first line may have scrolled away.
    if (plan.executing) return hang(paint.good(`Ready to execute on ${plan.server}.`), 2, columns);
    return [`${paint.good('Ready to execute.')} Next:`, `  ${plan.next}`];
  }
  const named = [...refusedBy, ...alsoNeeded];
  const noun = named.length === 1 ? 'guard' : 'guards';
  const refused = hang(paint.bad(`REFUSED by ${noun} ${namesOf(named)}.`), 2, columns);
  const final = finalRefusals(plan);
  if (final.length === 0) {
    return [
      ...refused,
      ...refusedBy.flatMap((guard) => remedyLines(guard, columns)),
      'To proceed anyway, replace each "…" with a reason:',
      `  ${plan.next}`,
    ];
  }
  // A guard that cannot be overridden makes the remedies for other guards irrelevant.
  const hard = `Cannot be overridden: ${namesOf(final)}.`;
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
