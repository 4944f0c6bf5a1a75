/** `ls --stuck`: buffers a listing, then ranks its locks and prints their fixes. */
import { causeOf, type StuckCause, needsAttention } from '../../../domain/lock/diagnosis.ts';
import { type LockSnapshot, isOtherRecord, type LockRef } from '../../../domain/lock/lock.ts';
import { editFlags } from '../../../inspect/release/edit-flags.ts';
import {
  cureOf,
  fitsBulkRelease,
  withDetail,
  withoutRelease,
  type Cure,
} from '../../../inspect/triage/cure.ts';
import type { Backend, ListTally } from '../../../locks/backend.ts';
import type { Subject } from '../../../inspect/triage/observe.ts';
import { Triage } from '../../../inspect/triage/triage.ts';
import { shellQuote } from '../../../platform/terminal/escape.ts';
import {
  cureLines,
  doubtLines,
  type DiagnosedLock,
  rankedJson,
} from '../../../reports/locks/stuck.ts';
import type { Context } from '../../config/contexts-schema.ts';
import type { Io } from '../../io.ts';
import { refFlags } from '../../lock-ref.ts';
import { aboutLock, expectFlag } from '../../next-command.ts';
import { withProgress } from '../../output.ts';
import { recordingFlag, targetFlag } from '../../target-options.ts';
import type { ListOptions } from './options.ts';
import type { ListingSink } from './output.ts';
import type { SavedListing } from './save.ts';
import type { Totals } from './totals.ts';
import { urlsOfEnvironment } from '../../chosen-targets.ts';
import { verdictOf } from '../../../inspect/triage/verdict.ts';
import { hasHoldLimit, isTimed } from '../../../inspect/triage/max-hold.ts';
import { summaryLines, type ListedLock, type ListSummary } from '../../../reports/locks/list.ts';
import { linesBelowTable, type RankedLead } from '../../../reports/locks/ranked-table.ts';
import { lockNow } from '../../../domain/lock/lock-now.ts';
import { deservesRow, markerSubject, ranked } from '../../../inspect/triage/ranking.ts';
import { unknown } from '../../../domain/known.ts';
import { maxSightings, type Sightings } from '../../../inspect/sightings/sightings.ts';

/** A target. One read from a capture has only `display`. */
interface Source {
  readonly display?: string;
  readonly backend?: Backend;
  readonly context?: Context | undefined;
}

type Row = ListedLock & DiagnosedLock & { readonly cure: Cure | undefined };

interface Output {
  readonly sink: ListingSink;
  readonly totals: Totals;
  readonly save?: SavedListing | undefined;
}

/** Each of the first locks is read again, for the evidence about its holder. */
const maxInspected = 20;
/** Without `--limit`, the table ends after this many undecided locks. */
const maxUndecidedRows = 15;
/** With the heading, the lines below the table and two prompts, they fill 24 lines. */
const maxBriefRows = 18;
const maxRememberedNames = 50_000;

export class StuckListing {
  readonly #sources: readonly Source[];
  readonly #options: ListOptions;
  readonly #io: Io;
  readonly #triage: Triage;
  readonly #sightings: Sightings | undefined;
  readonly #markers: Subject[] = [];
  /** By target and name: whether several locks have the name, so that it needs a convention. */
  readonly #isShared = new Map<string, boolean>();
  #lead: RankedLead | undefined;

  constructor(sources: readonly Source[], options: ListOptions, io: Io, sightings?: Sightings) {
    this.#sightings = sightings;
    this.#sources = sources;
    this.#options = options;
    this.#io = io;
    this.#triage = new Triage(
      options.from === undefined ? (options.observe ?? 'auto') : 'off',
      options.maxHold,
      sightings,
    );
  }

  add(lock: LockSnapshot, target: number): void {
    this.#triage.add(lock, target);
    const name = `${target} ${lock.ref.name}`;
    if (lock.state !== 'free' && this.#isShared.size < maxRememberedNames)
      this.#isShared.set(name, this.#isShared.has(name));
  }

  addMarkers({ markers, expiringMarkers, server }: ListTally, target: number): void {
    const origin = server ?? { endpoint: this.#origin(target).target, role: unknown('not read') };
    for (const marker of [markers, expiringMarkers].flatMap(
      (all) => all?.likeliest().filter(deservesRow) ?? [],
    ))
      this.#markers.push(markerSubject(marker, origin, target));
  }

  async print(output: Output): Promise<void> {
    const { sink, totals, save } = output;
    const backends = this.#sources.map(({ backend }) => backend);
    const { subjects, summary } = await withProgress('observing the locks', this.#io, () =>
      this.#triage.finish(backends, this.#markers, this.#io.signal),
    );
    const wanted = [...subjects, ...this.#markers].filter(
      ({ lock }) => this.#options.state?.includes(lock.state) !== false,
    );
    const ordered = ranked(await this.#withDetails(ranked(wanted)));
    this.#remember(ordered);
    const listed = await this.#listSymptoms(ordered, output);
    // A lock that has changed hands is not stuck.
    const held = ordered.filter(({ hasMoved }) => hasMoved !== true);
    const rows = await this.#rowsOf(held, listed);
    if (this.#isTable) for (const row of rows) await sink.lock(row);
    const [first] = rows;
    this.#lead = first && { ...first, hasMoreRows: summary.checked > rows.length };
    const stuck = [...listed.values()].filter(isStuck);
    const undecided = rows.filter((row) => !isStuck(row));
    const allNeedRelease = [...listed].every(([subject, { cure }]) =>
      fitsBulkRelease(subject, cure),
    );
    const lacksVerdicts = save !== undefined || this.#options.output === 'name';
    totals.setStuck({ ...summary, confirmed: stuck.length, ranking: rows.map(rankedJson) }, [
      ...(this.#isTable && held.length > rows.length
        ? [`the table has the ${rows.length} most suspicious locks; --limit N shows more`]
        : []),
      ...cureLines(stuck),
      ...(allNeedRelease && listed.size > 1 ? this.#bulkCure() : []),
      ...doubtLines(undecided),
      ...this.#maxHoldHint(undecided),
      ...(lacksVerdicts && listed.size > stuck.length
        ? ['--save and -o name include undecided locks; check each holder before a release']
        : []),
    ]);
  }

  /** The lines for stderr, after `print`. */
  notes(summary: ListSummary): readonly string[] {
    const { errIsTerminal, columns } = this.#io;
    if (this.#lead === undefined || !this.#isBrief) return summaryLines(summary);
    return linesBelowTable(summary, this.#lead, errIsTerminal ? columns : undefined);
  }

  get #isBrief(): boolean {
    return this.#options.output === 'table' && this.#options.verbose !== true;
  }

  get #isTable(): boolean {
    return ['table', 'wide'].includes(this.#options.output);
  }

  /** Programs may release what they read, so other formats and captures get only the locks with a symptom. */
  async #listSymptoms(
    ordered: readonly Subject[],
    { sink, totals, save }: Output,
  ): Promise<ReadonlyMap<Subject, Row>> {
    const listed = new Map<Subject, Row>();
    for (const subject of ordered.filter(hasSymptom)) {
      if (totals.full()) break;
      const row = await this.#diagnose(subject);
      listed.set(subject, row);
      totals.count(row.lock);
      await save?.lock(row.lock, subject.target);
      if (!this.#isTable) await sink.lock(row);
    }
    return listed;
  }

  async #rowsOf(
    ordered: readonly Subject[],
    listed: ReadonlyMap<Subject, Row>,
  ): Promise<readonly Row[]> {
    const wanted = [...listed.values()].filter(isStuck).length + maxUndecidedRows;
    const count = this.#options.limit ?? Math.min(wanted, this.#isBrief ? maxBriefRows : Infinity);
    const rows: Row[] = [];
    for (const subject of ordered.slice(0, count))
      rows.push(listed.get(subject) ?? (await this.#diagnose(subject)));
    return rows;
  }

  #remember(ordered: readonly Subject[]): void {
    for (const { lock, readAtMs, hasMoved } of ordered.slice(0, maxSightings)) {
      if (hasMoved !== true)
        this.#sightings?.note(lockNow(lock, undefined, readAtMs, performance.now()));
    }
  }

  #maxHoldHint(undecided: readonly DiagnosedLock[]): readonly string[] {
    const { maxHold, from } = this.#options;
    const canDecide = ({ lock }: DiagnosedLock): boolean =>
      !isOtherRecord(lock) &&
      hasHoldLimit(lock) &&
      (isTimed(lock) || this.#sources.some((one) => one.backend?.hasTables !== true));
    return (maxHold ?? from) === undefined && undecided.some(canDecide)
      ? [
          'if no healthy holder needs over 30s, ls --stuck --max-hold 30s watches that long and marks longer holds',
        ]
      : [];
  }

  async #withDetails(subjects: readonly Subject[]): Promise<readonly Subject[]> {
    const detailed: Subject[] = [];
    for (const subject of subjects.slice(0, maxInspected)) {
      const backend = this.#sources[subject.target]?.backend;
      detailed.push(
        backend && !subject.marker ? await withDetail(subject, backend, this.#io.signal) : subject,
      );
    }
    return [...detailed, ...subjects.slice(maxInspected)];
  }

  async #diagnose(subject: Subject): Promise<Row> {
    const { lock, target } = subject;
    const { code, text, advice } = causeOf(lock);
    const { verdict, evidence } = verdictOf(subject);
    const usual = await this.#usualCure(subject);
    const cure = verdict === 'stuck' ? usual : usual && withoutRelease(usual, subject);
    const command = cure && this.#command(subject, cure);
    return {
      ...this.#origin(target),
      lock,
      diagnosis: { cause: code, text, verdict, evidence, advice: usual?.advice ?? advice, command },
      cure,
    };
  }

  async #usualCure(subject: Subject): Promise<Cure | undefined> {
    const { lock, target } = subject;
    const backend = this.#sources[target]?.backend;
    if (backend === undefined) return undefined;
    if (hasSymptom(subject)) return cureOf(subject, backend, this.#io.signal);
    return { action: 'show', ref: lock.ref };
  }

  #origin(target: number): { readonly target: string; readonly context: string | undefined } {
    const { backend, display = '', context } = this.#sources[target] ?? {};
    return { target: backend?.display ?? display, context: context?.name };
  }

  #command(subject: Subject, { action, ref, expect, endSession = false, edit }: Cure): string {
    const { target } = subject;
    const context = this.#sources[target]?.context;
    const { pattern = [] } = this.#options;
    const selection = this.#selection(subject, ref);
    // Production requires a reason on the command line, so the plan comes first.
    const reason = action === 'release' ? '--holder-stopped "…"' : '--reason "…"';
    const execution = context?.production === true ? reason : '--execute';
    return aboutLock(action, ref.name, [
      ...this.#targetFlags(target, action),
      ...(action === 'clean' ? [] : recordingFlag(this.#options)),
      ...refFlags({ pattern, ...selection }, ref),
      ...editFlags(edit),
      ...(endSession ? ['--end-session'] : []),
      ...(action === 'show' ? [] : [...expectFlag(expect), execution]),
    ]);
  }

  /** The convention, if the name alone would not select the record as a lock. */
  #selection({ lock, target, marker }: Subject, { name }: LockRef): Pick<LockRef, 'convention'> {
    if (marker !== undefined) return marker.holds === 'owner' ? {} : { convention: 'plain' };
    const isShared = name === lock.ref.name && this.#isShared.get(`${target} ${name}`);
    return isShared === true ? { convention: lock.recognition.convention } : {};
  }

  #targetFlags(index: number, action: StuckCause['action']): readonly string[] {
    const context = this.#sources[index]?.context;
    const usesOtherAccount = action !== 'show' && context?.release !== undefined;
    const options: ListOptions = usesOtherAccount
      ? { ...this.#options, passwordIsReadOnly: true }
      : this.#options;
    // The current context can change before the command is run.
    if (context !== undefined) return targetFlag({ ...options, context: [context.name] });
    if (this.#sources.length === 1) return targetFlag(options);
    const urls = options.target ?? urlsOfEnvironment(this.#io) ?? [];
    return targetFlag({ ...options, target: urls.slice(index, index + 1) });
  }

  /** Offered only for the complete listing of one target. */
  #bulkCure(): readonly string[] {
    const { save, state, limit } = this.#options;
    if (this.#sources.length > 1 || (state ?? limit) !== undefined) return [];
    const words = [shellQuote(save ?? 'FILE'), ...this.#targetFlags(0, 'release'), '--execute'];
    return [
      `To release all of them${save === undefined ? ', add --save FILE, then run' : ''}:`,
      `  fencepost release --from ${words.join(' ')}`,
    ];
  }
}

function hasSymptom({ lock, marker }: Subject): boolean {
  return marker === undefined && needsAttention(lock);
}

function isStuck({ diagnosis }: Row): boolean {
  return diagnosis.verdict === 'stuck';
}
