/** Evaluates what the sentinels report: which server is the primary, and whether it is healthy. */
import type { Ability } from '../../../domain/lock/server-info.ts';
import { displayEndpoint, type Endpoint } from '../../../domain/target.ts';
import { stringToText } from '../../../domain/text.ts';

/** What one sentinel says of the primary. */
export interface SentinelReport {
  /** `host:port` of the sentinel. */
  readonly sentinel: string;
  /** As announced. */
  readonly primary: Endpoint;
  /** `host:port` of that primary, reached from here. */
  readonly reached: string;
  readonly flags: readonly string[];
  readonly replicas: number;
  /** Grows with every failover; the sentinel with the highest has the latest news. */
  readonly configEpoch: number;
  /** Since this sentinel takes that server for the primary. */
  readonly primaryForMs: number;
}

export interface SentinelView {
  readonly name: string;
  /** Reached from here: what most sentinels name, and among equals those with the latest news. */
  readonly primary: Endpoint;
  readonly reports: readonly [SentinelReport, ...SentinelReport[]];
  /** Sentences about sentinels that could not be asked. */
  readonly silent: readonly string[];
}

type Vote = Pick<SentinelReport, 'primary' | 'configEpoch'>;

/** The primary that most sentinels report. The higher epoch breaks a tie. */
export function electedPrimary(votes: readonly [Vote, ...Vote[]]): Endpoint {
  const count = ({ primary }: Vote): number =>
    votes.filter((vote) => displayEndpoint(vote.primary) === displayEndpoint(primary)).length;
  return votes.reduce((best, vote) =>
    (count(vote) - count(best) || vote.configEpoch - best.configEpoch) > 0 ? vote : best,
  ).primary;
}

/** `Sentinel mymaster, 3 of 3 agree`. */
export function agreement({ name, reports, silent }: SentinelView): string {
  const total = reports.length + silent.length;
  return `Sentinel ${stringToText(name)}, ${agreeing(reports).length} of ${total} agree`;
}

/** What speaks against trusting the primary that was chosen. */
export function doubts(view: SentinelView): readonly string[] {
  const { reports, silent } = view;
  const named = displayEndpoint(electedPrimary(reports));
  const others = reports.filter(({ primary }) => displayEndpoint(primary) !== named);
  return [
    ...others.map(
      ({ sentinel, primary }) =>
        `sentinel ${sentinel} names ${stringToText(displayEndpoint(primary))} as primary, the others ${stringToText(named)}`,
    ),
    ...silent.map((why) => `a sentinel cannot be asked: ${why}`),
  ];
}

/** For so long after a failover, locks that the old primary granted may be missing on the new one. */
const settledMs = 30_000;

/** Whether the sentinels see a healthy primary. */
export function health(view: SentinelView): Ability {
  for (const { sentinel, flags } of view.reports) {
    const bad = flags.filter((flag) =>
      /^(s_down|o_down|failover_in_progress|disconnected)$/.test(flag),
    );
    if (bad.length > 0) {
      return { can: false, reason: `sentinel ${sentinel} says of the primary: ${bad.join(', ')}` };
    }
  }
  // Each failover raises the epoch: at 0 there was none, however young the sentinel is. One that was
  // started again counts from then: a failover is news to most of them.
  const recent = view.reports.filter(
    ({ configEpoch, primaryForMs }) => configEpoch > 0 && primaryForMs < settledMs,
  );
  const [latest] = recent;
  if (latest !== undefined && recent.length * 2 > view.reports.length) {
    const ago = Math.round(latest.primaryForMs / 1000);
    return {
      can: false,
      reason: `sentinel ${latest.sentinel} changed the primary ${ago}s ago: locks may have been lost`,
      remedy: `look at the lock again in ${settledMs / 1000}s`,
    };
  }
  const total = view.reports.length + view.silent.length;
  if (agreeing(view.reports).length * 2 <= total) {
    return {
      can: false,
      reason: `no majority of the ${total} sentinels names one primary`,
      remedy: doubts(view).join('; '),
    };
  }
  return { can: true };
}

const replacing = 'failover_in_progress';

/**
 * Whether the server at this address is the primary still. After a failover an open connection stays
 * with the old one for seconds, or for as long as that one is cut off; it takes writes, and they are
 * lost. The higher epoch is the later news, whoever is in the majority.
 */
export function stillPrimary({ primary, reports }: SentinelView, endpoint: string): Ability {
  const naming = reports.filter(({ reached }) => reached === endpoint);
  const leaving = naming.find(({ flags }) => flags.includes(replacing));
  if (leaving !== undefined) {
    return {
      can: false,
      reason: `sentinel ${leaving.sentinel} is replacing this primary by another`,
      remedy: 'plan again when the failover is over',
    };
  }
  const epoch = Math.max(-1, ...naming.map(({ configEpoch }) => configEpoch));
  const later = reports.find(
    ({ reached, configEpoch, flags }) =>
      reached !== endpoint && configEpoch > epoch && !flags.includes(replacing),
  );
  const named = later?.reached ?? displayEndpoint(primary);
  if (named === endpoint) return { can: true };
  return {
    can: false,
    reason: `the sentinels name ${stringToText(named)} as primary by now, not ${stringToText(endpoint)}`,
    remedy: 'plan again',
  };
}

function agreeing(reports: SentinelView['reports']): readonly SentinelReport[] {
  const named = displayEndpoint(electedPrimary(reports));
  return reports.filter(({ primary }) => displayEndpoint(primary) === named);
}

