/**
 * Metrics from application events (history format v1). A series starts at its first relevant event,
 * because until then its value is unknown, not 0.
 */
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import { parseJson } from '../../base/domain/json.ts';
import { remember } from '../../base/domain/remember.ts';
import { lossCodes } from '../../locks/history/model/build-grants.ts';
import { lineSchemas, type RawEvent } from '../../locks/history/format/history-schema.ts';
import { parseText } from '../../base/domain/text.ts';
import { HotResources } from './hot-resources.ts';
import type { LockGroups } from '../watch/lock-groups.ts';

type Invoke = Extract<RawEvent, { readonly kind: 'invoke' }>;
type Complete = Extract<RawEvent, { readonly kind: 'complete' }>;
type Notice = Extract<RawEvent, { readonly kind: 'notice' }>;

/** A lock that a worker believes it holds. */
interface Belief {
  readonly group: string;
  readonly lock: string;
  readonly sinceNs: bigint;
}

/** The limit on tracked operations and beliefs. The oldest are evicted first. */
const maxRemembered = 20_000;
const buckets = [0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 1800];

/** Codes allowed as label values. Applications may send arbitrary codes. */
const reasons: ReadonlySet<string> = new Set([...lossCodes, 'timeout', 'unreachable']);

export class EventMetrics {
  readonly #groups: LockGroups;
  readonly #counters: ReturnType<typeof countersIn>;
  readonly #histograms: ReturnType<typeof histogramsIn>;
  readonly #concurrent: Gauge;
  readonly #hot: HotResources;
  readonly #open = new Map<string, Invoke>();
  readonly #holding = new Map<string, Belief>();
  /** Keys of `#holding` by lock. */
  readonly #holders = new Map<string, Set<string>>();
  /** Has an entry for every group that was ever held, so that an idle group reports 0. */
  readonly #mostOf = new Map<string, number>();
  /** Workers that were notified of a loss and have no new grant. */
  readonly #lost = new Map<string, true>();
  readonly #failedAcquire = new Map<string, true>();

  /** @param hottest the number of resources to export by name */
  constructor(registry: Registry, groups: LockGroups, hottest: number) {
    this.#hot = new HotResources(registry, hottest);
    this.#groups = groups;
    this.#counters = countersIn(registry);
    this.#histograms = histogramsIn(registry);
    this.#concurrent = new Gauge({
      name: 'fencepost_concurrent_attempts',
      help: 'Highest number of clients that currently believe they hold the same lock in the group.',
      labelNames: ['group'],
      registers: [registry],
    });
  }

  /** Processes one history line. Invalid lines are counted and skipped. */
  line(text: string): void {
    if (text.trim() === '') return;
    const event = parseLine(text);
    this.#counters.rejected.inc({ source: 'events' }, event === undefined ? 1 : 0);
    if (event === undefined || event === 'other') return;
    if (event.kind === 'invoke') this.#invoke(event);
    else if (event.kind === 'complete') this.#complete(event);
    else this.#lose(event);
  }

  /** Updates the gauges. Called before each scrape. */
  refresh(): void {
    this.#hot.refresh();
    for (const [lock, { size }] of this.#holders) {
      const group = this.#groups.of(parseText(lock));
      this.#mostOf.set(group, Math.max(this.#mostOf.get(group) ?? 0, size));
    }
    for (const [group, count] of this.#mostOf) {
      this.#concurrent.set({ group }, count);
      this.#mostOf.set(group, 0);
    }
  }

  #invoke(event: Invoke): void {
    remember(this.#open, event.op, event, maxRemembered);
    const labels = { group: this.#groups.of(parseText(event.lock)) };
    const key = beliefKey(event);
    if (event.action === 'acquire') {
      this.#counters.retries.inc(labels, this.#failedAcquire.has(key) ? 1 : 0);
    } else if (event.action === 'release') {
      this.#end(key, event.atNs);
    } else if (isWork(event)) {
      this.#counters.afterLoss.inc(labels, this.#lost.has(key) ? 1 : 0);
    }
  }

  #complete(event: Complete): void {
    const invoke = this.#open.get(event.op);
    if (invoke === undefined) return;
    this.#open.delete(event.op);
    const labels = { group: this.#groups.of(parseText(invoke.lock)) };
    if (invoke.action === 'acquire') this.#acquired(invoke, event, labels);
    if (invoke.action === 'renew') this.#renewed(invoke, event, labels);
    if (invoke.action === 'renew' || invoke.action === 'release') {
      this.#counters.mismatches.inc(labels, event.code === 'not-owner' ? 1 : 0);
    }
    if (isWork(invoke)) this.#worked(invoke, event, labels);
  }

  #renewed(invoke: Invoke, event: Complete, labels: { readonly group: string }): void {
    if (event.outcome === 'ok') return;
    this.#counters.renewalFailures.inc({ ...labels, reason: reasonOf(event) });
    if (lossCodes.has(event.code ?? '')) this.#lose({ ...invoke, atNs: event.atNs });
  }

  #worked(invoke: Invoke, event: Complete, labels: { readonly group: string }): void {
    this.#histograms.work.observe(labels, secondsBetween(invoke.atNs, event.atNs));
    const stale = event.outcome === 'fail' && (event.code ?? '').startsWith('stale');
    this.#counters.staleRefused.inc(labels, stale ? 1 : 0);
  }

  #acquired(invoke: Invoke, event: Complete, labels: { readonly group: string }): void {
    const key = beliefKey(invoke);
    this.#counters.acquires.inc({ ...labels, result: resultOf(event) });
    const queuedMs = event.queuedMs ?? invoke.queuedMs;
    const waitedS =
      queuedMs === undefined ? secondsBetween(invoke.atNs, event.atNs) : queuedMs / 1000;
    this.#histograms.wait.observe(labels, waitedS);
    this.#hot.acquired(invoke.lock, waitedS, event.outcome === 'ok');
    if (event.outcome !== 'ok') {
      remember(this.#failedAcquire, key, true, maxRemembered);
      return;
    }
    this.#failedAcquire.delete(key);
    this.#lost.delete(key);
    const { lock } = invoke;
    const exclusive = invoke.mode !== 'shared' && invoke.limit === undefined;
    if (!exclusive) return;
    const holders = this.#holders.get(lock) ?? new Set<string>();
    this.#counters.overlaps.inc(labels, holders.size > (holders.has(key) ? 1 : 0) ? 1 : 0);
    if (!this.#mostOf.has(labels.group)) this.#mostOf.set(labels.group, 0);
    this.#holders.set(lock, holders.add(key));
    this.#holding.set(key, { ...labels, lock, sinceNs: event.atNs });
    for (const oldest of this.#holding.keys()) {
      if (this.#holding.size <= maxRemembered) return;
      this.#forget(oldest);
    }
  }

  #lose(event: Pick<Notice, 'lock' | 'worker' | 'atNs'>): void {
    const key = beliefKey(event);
    this.#end(key, event.atNs);
    remember(this.#lost, key, true, maxRemembered);
  }

  #forget(key: string): void {
    const lock = this.#holding.get(key)?.lock ?? '';
    this.#holding.delete(key);
    const holders = this.#holders.get(lock);
    holders?.delete(key);
    if (holders?.size === 0) this.#holders.delete(lock);
  }

  #end(key: string, atNs: bigint): void {
    const belief = this.#holding.get(key);
    if (belief === undefined) return;
    this.#forget(key);
    const { group, lock, sinceNs } = belief;
    const heldS = secondsBetween(sinceNs, atNs);
    this.#histograms.hold.observe({ group }, heldS);
    this.#hot.held(lock, heldS);
  }
}

function parseLine(text: string): Invoke | Complete | Notice | 'other' | undefined {
  const value = parseJson(text);
  if (value === undefined) return undefined;
  const kind: unknown =
    typeof value === 'object' && value !== null && 'kind' in value ? value.kind : '';
  if (kind === 'invoke') return lineSchemas.invoke.safeParse(value).data;
  if (kind === 'complete') return lineSchemas.complete.safeParse(value).data;
  if (kind === 'notice') return lineSchemas.notice.safeParse(value).data;
  return kind === 'header' || kind === 'fault' || kind === 'observation' ? 'other' : undefined;
}

function isWork({ action }: Invoke): boolean {
  return action === 'write' || action === 'effect' || action === 'checkpoint';
}

function beliefKey({ lock, worker }: { readonly lock: string; readonly worker: string }): string {
  return `${lock}\n${worker}`;
}

function resultOf({ outcome, code = '' }: Complete): string {
  if (/time-?d?-?out|deadline/.test(code)) return 'timeout';
  if (outcome !== 'fail') return outcome;
  return /busy|held/.test(code) ? 'busy' : 'failed';
}

function reasonOf({ outcome, code = '' }: Complete): string {
  if (reasons.has(code)) return code;
  return outcome === 'unknown' ? 'unknown' : 'other';
}

function secondsBetween(fromNs: bigint, toNs: bigint): number {
  return Math.max(0, Number(toNs - fromNs) / 1e9);
}

function countersIn(registry: Registry) {
  const counter = (name: string, help: string, ...more: readonly string[]): Counter =>
    new Counter({
      name: `fencepost_${name}_total`,
      help,
      labelNames: ['group', ...more],
      registers: [registry],
    });
  return {
    acquires: counter('acquires', 'Acquire attempts by result.', 'result'),
    retries: counter('acquire_retries', 'Acquire attempts that followed a failed attempt.'),
    renewalFailures: counter('renewal_failures', 'Failed lease renewals.', 'reason'),
    mismatches: counter(
      'owner_mismatches',
      'Renewals and releases attempted by a client that was not the owner.',
    ),
    staleRefused: counter(
      'stale_fence_refusals',
      'Writes that the protected resource rejected because of a stale fencing token.',
    ),
    afterLoss: counter(
      'work_after_loss',
      'Work started after the worker was notified that it had lost the lock.',
    ),
    overlaps: counter(
      'overlapping_attempts',
      'Grants made while another client believed it held the lock.',
    ),
    rejected: new Counter({
      name: 'fencepost_events_rejected_total',
      help: 'Input lines that are not valid history events.',
      labelNames: ['source'],
      registers: [registry],
    }),
  };
}

function histogramsIn(registry: Registry) {
  const histogram = (name: string, help: string): Histogram =>
    new Histogram({
      name: `fencepost_${name}_seconds`,
      help,
      labelNames: ['group'],
      buckets,
      registers: [registry],
    });
  return {
    wait: histogram('acquire_wait', 'Time from an acquire request to its response.'),
    hold: histogram('hold', 'Time from a grant to its release or loss, as reported by the holder.'),
    work: histogram('work', 'Duration of operations on the protected resource.'),
  };
}
