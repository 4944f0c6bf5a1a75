/** `ls --stuck`: buffers a listing, then ranks its locks and prints their fixes. */
import { isDisconnected, needsAttention } from '../../../locks/model/diagnosis.ts';
import { type LockSnapshot, isOtherRecord, type ServerView } from '../../../locks/model/lock.ts';
import { cureOf, withDetail, withoutRelease, type Cure } from '../../triage/cure.ts';
import type { Backend, ListTally } from '../../../locks/backend.ts';
import type { Subject } from '../../triage/observe.ts';
import { Triage } from '../../triage/triage.ts';
import {
  cureLines,
  maxPrintedCures,
  doubtLines,
  type DiagnosedLock,
  type ExplainedCounts,
  rankedJson,
} from '../../reports/stuck.ts';
import type { Context } from '../../../cli/config/contexts-schema.ts';
import type { Io } from '../../../cli/io.ts';
import { noteRows } from '../common/fitted-output.ts';
import { withProgress } from '../../../cli/output.ts';
import { CureCommands } from './cure-commands.ts';
import type { ListOptions } from './options.ts';
import type { ListingSink } from './output.ts';
import type { SavedListing } from './save.ts';
import type { Totals } from './totals.ts';
import { countExplained, explanationOf } from '../../triage/explanation.ts';
import { diagnosisOf, verdictOf } from '../../triage/verdict.ts';
import { hasHoldLimit } from '../../triage/max-hold.ts';
import { ownerLines } from '../../reports/owner-hints.ts';
import { summaryLines, type ListedLock, type ListSummary } from '../../reports/list.ts';
import { linesBelowTable, type RankedTable } from '../../reports/ranked-table.ts';
import { lockNow } from '../../../locks/model/lock-now.ts';
import {
  markerRows,
  markerSubject,
  possibleSubject,
  wantedSubject,
} from '../../triage/marker-rows.ts';
import { SampledLocks } from '../../triage/sampled-locks.ts';
import { sampleLines } from '../../reports/requests.ts';
import { firstRanked, ranked } from '../../triage/ranking.ts';
import { unknown } from '../../../base/domain/known.ts';
import { maxSightings, type Sightings } from '../../sightings/sightings.ts';

/** A target. One read from a capture has only `display`. */
interface Source {
  readonly display?: string;
  readonly backend?: Backend;
  readonly context?: Context | undefined;
}

type Row = ListedLock & DiagnosedLock;

/** What was seen before the listing. */
interface Seen {
  readonly sightings?: Sightings | undefined;
  readonly sampled?: SampledLocks;
}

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
const maxBriefRows = 17;
const maxKeptRows = 1000;

export class StuckListing {
  readonly #sources: readonly Source[];
  readonly #options: ListOptions;
  readonly #io: Io;
  readonly #triage: Triage;
  readonly #sightings: Sightings | undefined;
  readonly #sampled: SampledLocks;
  /** By target. */
  readonly #servers = new Map<number, ServerView>();
  readonly #markers: Subject[] = [];
  readonly #commands: CureCommands;
  readonly #rows = new Map<Subject, Row>();
  /** The markers that have a row, and how many others each stands for. */
  #similar: ReadonlyMap<Subject, number> = new Map();
  #unrankedMarkers = 0;
  #table: RankedTable | undefined;
  #sampleLines: readonly string[] = [];
  /** After `print`: a person reads the table, and no lock in it has a verdict. */
  isUndecided = false;

  constructor(sources: readonly Source[], options: ListOptions, io: Io, seen: Seen = {}) {
    const { sightings, sampled = new SampledLocks() } = seen;
    this.#sampled = sampled;
    this.#sightings = sightings;
    this.#sources = sources;
    this.#options = options;
    this.#io = io;
    this.#commands = new CureCommands(sources, options, io);
    this.#triage = new Triage(options.from === undefined ? (options.observe ?? 'auto') : 'off', {
      maxHoldMs: options.maxHold,
      areLocksNamed: (options.pattern ?? options.convention) !== undefined,
      sightings,
      mayDropSymptoms:
        this.#isTable && (options.save ?? options.state ?? options.limit) === undefined,
    });
  }

  /** @param isFound a search by word has found the lock */
  add(read: LockSnapshot, target: number, isFound: boolean): void {
    const isSought = isFound || this.#options.owner !== undefined;
    const lock = isSought || !isOtherRecord(read) ? this.#sampled.listed(read, target) : read;
    if (isSought && isOtherRecord(lock)) this.#addPossible(lock, target);
    this.#triage.add(lock, target, isSought);
    this.#commands.note(lock, target);
  }

  /** A record that a word has selected. It may be application data, so it is only ranked. */
  #addPossible(lock: LockSnapshot, target: number): void {
    if (lock.state === 'free') return;
    if (this.#markers.length < maxKeptRows || isDisconnected(lock))
      this.#markers.push(possibleSubject(lock, target));
    else this.#unrankedMarkers += 1;
  }

  addMarkers({ markers, expiringMarkers, server }: ListTally, target: number): void {
    const origin = server ?? { endpoint: this.#origin(target).target, role: unknown('not read') };
    for (const marker of [markers, expiringMarkers].flatMap((all) => all?.candidates() ?? [])) {
      const idleMs = this.#sightings?.markerIdleMs(marker) ?? marker.idleMs;
      const subject = markerSubject({ ...marker, idleMs }, origin, target);
      this.#markers.push({ ...subject, lock: this.#sampled.listed(subject.lock, target) });
    }
    this.#servers.set(target, origin);
  }

  #addWanted(): void {
    for (const [target, server] of this.#servers)
      for (const one of this.#sampled.unlisted(target))
        this.#markers.push(wantedSubject(one, server, target));
  }

  async print(output: Output): Promise<void> {
    const { sink, totals, save } = output;
    const backends = this.#sources.map(({ backend }) => backend);
    this.#addWanted();
    const { subjects, unranked, summary } = await withProgress(
      'observing the locks',
      this.#io,
      () => this.#triage.finish(backends, this.#markers, this.#io.signal),
    );
    const isSelected = ({ lock }: Subject): boolean =>
      this.#options.state?.includes(lock.state) !== false;
    this.#similar = markerRows(this.#markers.filter(isSelected));
    const wanted = [...subjects.filter(isSelected), ...this.#similar.keys()];
    const first = ranked(await this.#withDetails(ranked(wanted)));
    const ordered = first.concat(unranked.filter(isSelected));
    this.#remember(ordered);
    const listed = await this.#listSymptoms(ordered, output);
    const confirmed = listed.filter((one) => verdictOf(one).verdict !== 'undecided');
    const proven = confirmed.filter((one) => verdictOf(one).verdict === 'stuck').length;
    // A lock that has changed hands is not stuck.
    const held = ordered.filter(({ hasMoved }) => hasMoved !== true);
    const shown = this.#isSavedTable
      ? listed
      : firstRanked(held, this.#rowCount(confirmed.length, totals));
    const ranking = await this.#rowsOf(shown);
    const rows = this.#shownRows(ranking, totals.summary());
    if (this.#isTable) for (const row of rows) await sink.lock(row);
    this.#noteSample(rows, confirmed.length);
    const explained = { ...summary.explained };
    for (const subject of ordered) countExplained(explained, subject);
    if (rows.length + summary.checked > 0) this.#table = this.#tableOf(rows, explained);
    const undecided = rows.filter(({ diagnosis }) => diagnosis.verdict === 'undecided');
    const counts = { ...summary, explained, confirmed: confirmed.length, proven };
    totals.setStuck({ ...counts, ranking: ranking.map(rankedJson) }, [
      ...(this.#isTable && save === undefined && held.length > rows.length
        ? [`the table has the ${rows.length} most suspicious locks; --limit N shows more`]
        : []),
      ...(this.#isBrief
        ? []
        : cureLines(await this.#rowsOf(confirmed.slice(0, maxPrintedCures + 1)))),
      ...doubtLines(undecided),
      ...this.#maxHoldHint(undecided),
      ...(this.#lacksVerdicts && listed.length > proven
        ? [
            '--save and -o name include locks that are not proven stuck; check each holder before a release',
          ]
        : []),
    ]);
  }

  #noteSample(rows: readonly Row[], confirmed: number): void {
    const { sampledMs } = this.#sampled;
    this.isUndecided = confirmed === 0 && this.#isTable && this.#options.save === undefined;
    if (sampledMs === undefined || !this.#isTable) return;
    const records = rows.map(({ lock: { ref, requests } }) => ({ name: ref.name, requests }));
    this.#sampleLines = sampleLines(records, sampledMs, this.#isBrief);
  }

  /** After `print`: whether a search by word has led to neither a row nor a claim. A capture never gets all locks instead. */
  isFruitless({ search, claims }: ListSummary): boolean {
    const leads = (this.#table?.rows ?? 0) + (claims?.possible.length ?? 0);
    return search !== undefined && leads === 0 && this.#options.save === undefined;
  }

  /** An empty listing of the same targets. */
  restarted(): StuckListing {
    return new StuckListing(this.#sources, this.#options, this.#io, {
      sightings: this.#sightings,
      sampled: this.#sampled.restarted(),
    });
  }

  /** Whoever searches by a word or an owner wants to see the lock, even if it is explained. */
  #shownRows(ranking: readonly Row[], { search }: ListSummary): readonly Row[] {
    const { owner, save } = this.#options;
    if (!this.#isBrief || (search ?? owner ?? save) !== undefined) return ranking;
    return ranking.filter(({ explanation }) => explanation === undefined);
  }

  #tableOf(rows: readonly Row[], allExplained: ExplainedCounts): RankedTable {
    const explained = { ...allExplained };
    for (const { explanation } of rows)
      if (explanation !== undefined) explained[explanation] = (explained[explanation] ?? 0) - 1;
    const folded = rows.find(({ similar }) => similar !== undefined);
    const { marker } = this.#markers.find(({ lock }) => lock === folded?.lock) ?? {};
    return {
      first: rows[0],
      rows: rows.length,
      markerRows: rows.filter(({ lock }) => isOtherRecord(lock)).length,
      markers: {
        ranked: this.#similar.size,
        similar: [...this.#similar.values()].reduce(
          (sum, count) => sum + count,
          this.#unrankedMarkers,
        ),
      },
      foldedPattern: marker?.isNamed === false ? marker.family : undefined,
      explained,
      isLive: this.#options.from === undefined,
    };
  }

  /** The lines for stderr, after `print`. */
  notes(summary: ListSummary): readonly string[] {
    const { errIsTerminal, columns } = this.#io;
    const lines =
      this.#table === undefined || !this.#isBrief
        ? summaryLines(summary)
        : linesBelowTable(summary, this.#table, errIsTerminal ? columns : undefined);
    return [...this.#sampleLines, ...lines];
  }

  get #isBrief(): boolean {
    return this.#options.output === 'table' && this.#options.verbose !== true;
  }

  get #isSavedTable(): boolean {
    return this.#isTable && this.#options.save !== undefined;
  }

  get #lacksVerdicts(): boolean {
    return this.#options.save !== undefined || this.#options.output === 'name';
  }

  get #isTable(): boolean {
    return ['table', 'wide'].includes(this.#options.output);
  }

  /** Programs may release what they read, so other formats and captures get only the locks with a symptom, and those that were sought. */
  async #listSymptoms(
    ordered: readonly Subject[],
    { sink, totals, save }: Output,
  ): Promise<readonly Subject[]> {
    const listed: Subject[] = [];
    for (const subject of ordered.filter((one) => hasSymptom(one) || one.isSought === true)) {
      if (totals.full()) break;
      listed.push(subject);
      totals.count(subject.lock);
      await save?.lock(subject.lock, subject.target);
      if (!this.#isTable) await sink.lock(await this.#diagnose(subject));
    }
    return listed;
  }

  #rowCount(confirmed: number, totals: Totals): number {
    const ownerRows = noteRows(ownerLines(totals.summary()), this.#io);
    const hints = Math.max(ownerRows.length, Math.sign(confirmed));
    const maxRows = this.#isBrief ? maxBriefRows - hints : Infinity;
    return this.#options.limit ?? Math.min(confirmed + maxUndecidedRows, maxRows);
  }

  async #rowsOf(subjects: readonly Subject[]): Promise<readonly Row[]> {
    const rows: Row[] = [];
    for (const subject of subjects) rows.push(await this.#diagnose(subject));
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
      (lock.heldForMs.kind === 'known' ||
        this.#sources.some((one) => one.backend?.hasTables !== true));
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

  /** Planning is costly and can send requests, so only the first rows are planned, and each once. */
  async #diagnose(subject: Subject): Promise<Row> {
    const row = this.#rows.get(subject) ?? (await this.#plan(subject));
    if (this.#rows.size < maxKeptRows) this.#rows.set(subject, row);
    return row;
  }

  async #plan(subject: Subject): Promise<Row> {
    const { lock, target } = subject;
    const diagnosis = diagnosisOf(subject);
    const usual = await this.#usualCure(subject);
    const cure = diagnosis.verdict === 'stuck' ? usual : usual && withoutRelease(usual, subject);
    const similar = this.#similar.get(subject);
    const command = cure && this.#commands.of(subject, cure);
    return {
      ...this.#origin(target),
      lock,
      diagnosis: { ...diagnosis, advice: usual?.advice ?? diagnosis.advice, command },
      job: subject.job,
      explanation: explanationOf(subject),
      similar: similar === 0 ? undefined : similar,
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
}

function hasSymptom({ lock, marker }: Subject): boolean {
  return marker === undefined && needsAttention(lock);
}
