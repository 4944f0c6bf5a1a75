/** Evaluates what the sentinels report: which server is the primary, and whether it is healthy. */
import type { Ability } from '../../../locks/model/server-info.ts';
import { displayEndpoint, type Endpoint } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';

/** One sentinel's reply to SENTINEL MASTER. */
export interface SentinelReport {
  /** `host:port` of the sentinel. */
  readonly sentinel: string;
  /** The announced address. */
  readonly primary: Endpoint;
  /** `host:port` of the primary after NAT mapping. */
  readonly reached: string;
  readonly flags: readonly string[];
  /** Increases with each failover, so the highest epoch is the most recent configuration. */
  readonly configEpoch: number;
  /** How long this sentinel has seen that server as the primary. */
  readonly primaryForMs: number;
}

export interface SentinelView {
  readonly name: string;
  /** The address of the elected primary after NAT mapping. */
  readonly primary: Endpoint;
  readonly reports: readonly [SentinelReport, ...SentinelReport[]];
  /** Error messages of the sentinels that could not be queried. */
  readonly silent: readonly string[];
}

const replacing = 'failover_in_progress';

export type SentinelVote = Pick<SentinelReport, 'primary' | 'configEpoch' | 'flags'>;

/** The sentinel that leads a failover reports the new epoch with the old address until it is done. */
function epochOf({ configEpoch, flags }: SentinelVote): number {
  return flags.includes(replacing) ? -1 : configEpoch;
}

/** The primary of the highest epoch, as among the sentinels themselves. Votes break a tie. */
export function electedPrimary(votes: readonly [SentinelVote, ...SentinelVote[]]): Endpoint {
  const count = ({ primary }: SentinelVote): number =>
    votes.filter((vote) => displayEndpoint(vote.primary) === displayEndpoint(primary)).length;
  return votes.reduce((best, vote) =>
    (epochOf(vote) - epochOf(best) || count(vote) - count(best)) > 0 ? vote : best,
  ).primary;
}

/** `Sentinel mymaster, 3 of 3 agree`. */
export function agreement({ name, reports, silent }: SentinelView): string {
  const total = reports.length + silent.length;
  return `Sentinel ${stringToText(name)}, ${agreeing(reports).length} of ${total} agree`;
}

/** Warnings about sentinels that disagree or could not be queried. */
export function doubts(view: SentinelView): readonly string[] {
  const { reports, silent } = view;
  const named = displayEndpoint(electedPrimary(reports));
  const others = reports.filter(({ primary }) => displayEndpoint(primary) !== named);
  return [
    ...others.map(
      ({ sentinel, primary }) =>
        `sentinel ${sentinel} reports ${stringToText(displayEndpoint(primary))} as primary, but the others report ${stringToText(named)}`,
    ),
    ...silent.map((why) => `a sentinel cannot be queried: ${why}`),
  ];
}

/** For this long after a failover, the new primary may lack locks that the old one granted. */
const settledMs = 30_000;

const unreachedFlags = ['s_down', 'disconnected'];

/** Whether the sentinels see a healthy primary. */
export function health(view: SentinelView): Ability {
  const total = view.reports.length + view.silent.length;
  const reaching = agreeing(view.reports).filter(
    ({ flags }) => !flags.some((flag) => unreachedFlags.includes(flag)),
  );
  // A sentinel that is cut off from a primary which the majority reaches cannot replace it.
  const badFlags = ['o_down', replacing, ...(reaching.length * 2 > total ? [] : unreachedFlags)];
  for (const { sentinel, flags } of view.reports) {
    const bad = flags.filter((flag) => badFlags.includes(flag));
    if (bad.length > 0) {
      return { can: false, reason: `sentinel ${sentinel} flags the primary as: ${bad.join(', ')}` };
    }
  }
  // Epoch 0 means that there has been no failover. A restart also resets a sentinel's timer, so a
  // majority must report a recent change.
  const recent = view.reports.filter(
    ({ configEpoch, primaryForMs }) => configEpoch > 0 && primaryForMs < settledMs,
  );
  const [latest] = recent;
  if (latest !== undefined && recent.length * 2 > view.reports.length) {
    const ago = Math.round(latest.primaryForMs / 1000);
    return {
      can: false,
      reason: `sentinel ${latest.sentinel} changed the primary ${ago}s ago: locks may have been lost`,
      remedy: `check the lock again in ${settledMs / 1000}s`,
    };
  }
  if (agreeing(view.reports).length * 2 <= total) {
    return {
      can: false,
      reason: `no majority of the ${total} sentinels agrees on one primary`,
      remedy: doubts(view).join('; '),
    };
  }
  return { can: true };
}

/**
 * Whether the server at this address is still the primary. After a failover, a connection can stay
 * open to the old primary, which accepts writes that are then lost. A higher epoch overrides the
 * majority.
 */
export function stillPrimary({ primary, reports }: SentinelView, endpoint: string): Ability {
  const naming = reports.filter(({ reached }) => reached === endpoint);
  const leaving = naming.find(({ flags }) => flags.includes(replacing));
  if (leaving !== undefined) {
    return {
      can: false,
      reason: `sentinel ${leaving.sentinel} is failing over this primary`,
      remedy: 'run the command again after the failover',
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
    reason: `the sentinels now report ${stringToText(named)} as primary, not ${stringToText(endpoint)}`,
    remedy: 'run the command again',
  };
}

function agreeing(reports: SentinelView['reports']): readonly SentinelReport[] {
  const named = displayEndpoint(electedPrimary(reports));
  return reports.filter(({ primary }) => displayEndpoint(primary) === named);
}
