/** Counts a listing across all its targets and builds the summary. */
import { claimConvention, type ClaimSearch } from '../../../locks/model/row.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { ListTally, PossibleLocks } from '../../../locks/backend.ts';
import { isOtherRecord, type LockSnapshot, type Marker } from '../../../locks/model/lock.ts';
import type { UndescribedTable } from '../../../locks/model/undescribed-table.ts';
import type { ListSummary } from '../../reports/list.ts';
import { needsAttention } from '../../../locks/model/diagnosis.ts';
import type { StuckSummary } from '../../reports/stuck.ts';
import { OwnerCounts, OwnerSelection } from '../../triage/by-owner.ts';
import type { ListOptions } from './options.ts';
import { packageFile } from '../../../base/platform/package-files.ts';

export class Totals {
  readonly owners = new OwnerCounts();
  /** Undefined without `--owner`. */
  readonly ownerSelection: OwnerSelection | undefined;
  readonly #selection: NonNullable<ListSummary['selection']>;
  readonly #startedMs = performance.now();
  readonly #limit: number;
  readonly #all: boolean;
  readonly #targets: number;
  readonly #holes: string[] = [];
  readonly #unreadTables: string[] = [];
  readonly #undescribed = new Map<string, UndescribedTable>();
  readonly #hints = new Set<string>();
  #stuck: Pick<ListSummary, 'stuck' | 'cures'> = {};
  readonly #claims: ClaimSearch[] = [];
  readonly #targetFlags: readonly string[];
  readonly #markers: { count: number; likeliest: Marker[] } = { count: 0, likeliest: [] };
  #listedClaims = 0;
  #listed = 0;
  #locks = 0;
  #needAttention = 0;
  #read = 0;
  #others = 0;
  #hidden = 0;
  #perhaps: PossibleLocks = { count: 0, names: [] };
  #limited = false;
  #missed = 0;
  #below: string | undefined;
  #wider: string | undefined;
  #otherRecords: ListSummary['otherRecords'];
  #search: ListSummary['search'];

  /** @param targets the number of targets queried */
  constructor(
    options: Pick<ListOptions, 'limit' | 'all' | 'owner' | 'save'>,
    targets = 1,
    targetFlags: readonly string[] = [],
  ) {
    this.#targetFlags = targetFlags;
    this.#targets = targets;
    this.#selection = { owner: options.owner, file: options.save };
    this.ownerSelection =
      options.owner === undefined ? undefined : new OwnerSelection(options.owner);
    this.#limit = options.limit ?? Infinity;
    this.#all = options.all ?? false;
  }

  /** Call before adding a lock. Returns true if the limit excludes it. */
  full(): boolean {
    this.#limited = this.#listed >= this.#limit;
    return this.#limited;
  }

  /** `--all` also lists records that are not locks. They never need attention. */
  count(lock: LockSnapshot): void {
    this.#listed += 1;
    if (isOtherRecord(lock)) {
      this.#others += 1;
      return;
    }
    this.#locks += 1;
    if (lock.recognition.convention === claimConvention) this.#listedClaims += 1;
    if (needsAttention(lock)) this.#needAttention += 1;
  }

  setStuck(stuck: StuckSummary, cures: readonly string[]): void {
    const oldClaims = this.#claims
      .flatMap(({ possible }) => possible)
      .reduce((sum, { count, isUndecided }) => (isUndecided === true ? sum : sum + count), 0);
    const markers = this.#markers.count === 0 ? undefined : this.#markers;
    this.#stuck = { stuck: { ...stuck, oldClaims, markers }, cures };
  }

  add(tally: Readonly<Omit<ListTally, 'holes'>> & { readonly holes: readonly string[] }): void {
    this.#read += tally.read;
    // With `--all`, `count` has already counted them.
    if (!this.#all) {
      this.#others += tally.others;
      const { count = 0, names = [] } = tally.perhaps ?? {};
      const known = this.#perhaps;
      this.#perhaps = { count: known.count + count, names: [...known.names, ...names] };
    }
    this.#hidden += tally.hidden;
    this.#addTables(tally);
    this.#addMarkers(tally);
    this.#holes.push(...tally.holes, ...(tally.outOfReach ?? []));
    for (const hint of tally.hints ?? []) this.#hints.add(hint);
    const [alike] = tally.alike ?? [];
    if (alike !== undefined && !this.#all) {
      this.#hints.add(
        `${alike} is named like a lock, but its format is not recognized; describe it with --conventions FILE (${packageFile('docs/reference/conventions.md')})`,
      );
    }
  }

  #addMarkers({ markers }: Pick<ListTally, 'markers'>): void {
    if (markers === undefined) return;
    this.#markers.count += markers.count;
    this.#markers.likeliest.push(...markers.likeliest());
  }

  #addTables({
    unreadTables = [],
    undescribedTables = [],
    claims,
  }: Omit<ListTally, 'holes'>): void {
    if (claims !== undefined) this.#claims.push(claims);
    this.#unreadTables.push(...unreadTables);
    for (const one of undescribedTables) this.#undescribed.set(one.table, one);
  }

  /** Records that no lock has the given name, and that this pattern is listed instead. */
  listBelow(pattern: string): void {
    this.#below = pattern;
  }

  /** Records that no lock has the given name, and that it was searched for as a word. */
  searchWord(word: string, found: number): void {
    this.#search = { word: parseText(word), found };
  }

  /** Suggests `fencepost ls` arguments for a wider search, after a name matched nothing. */
  suggest(wider: string | undefined, otherRecords?: ListSummary['otherRecords']): void {
    this.#otherRecords = otherRecords;
    this.#wider = wider;
  }

  /** Records a failed target, even if it was partly listed. */
  miss(target: string): void {
    this.#missed += 1;
    this.#holes.push(missed(target));
  }

  summary(): ListSummary {
    return {
      locks: this.#locks,
      needAttention: this.#needAttention,
      read: this.#read,
      others: this.#others,
      perhaps: this.#perhaps,
      unreadTables: this.#unreadTables,
      undescribedTables: [...this.#undescribed.values()],
      claims: joinSearches(this.#claims),
      listsClaims: this.#listedClaims > 0,
      targetFlags: this.#targetFlags,
      hidden: this.#hidden,
      holes: [...new Set(this.#holes)],
      hints: this.#listed === 0 || this.#targets > 1 ? [...this.#hints] : [],
      elapsedMs: performance.now() - this.#startedMs,
      limited: this.#limited,
      unread: this.#read === 0 && this.#missed === this.#targets,
      owners: this.owners.many(),
      selection: this.#selection,
      similarOwners: [...(this.ownerSelection?.similar ?? [])],
      below: this.#below,
      search: this.#search,
      wider: this.#wider,
      otherRecords: this.#otherRecords,
      all: this.#all,
      ...this.#stuck,
    };
  }
}

/** Describes the gap that a failed target leaves in a listing. */
export function missed(target: string): string {
  return `reading ${target} failed, so this listing may lack some or all of its locks`;
}

function joinSearches(searches: readonly ClaimSearch[]): ClaimSearch | undefined {
  if (searches.length === 0) return undefined;
  const tables = (kind: Exclude<keyof ClaimSearch, 'possible'>): Text[] => [
    ...new Set(searches.flatMap((one) => one[kind])),
  ];
  return {
    possible: searches.flatMap(({ possible }) => possible),
    recent: tables('recent'),
    undecided: tables('undecided'),
    sampled: tables('sampled'),
    skipped: tables('skipped'),
  };
}
