/** Merges the requests, grants and steps of a trial into one bounded list of events. */
import type { TrialEvent } from '../domain/run/app-report.ts';
import type { Execution } from './execution.ts';
import { isNovel } from './instance/trace.ts';
import type { LockStore } from './services.ts';

const maxRequestsPerInstance = 100;
const maxGrants = 40;
const maxTextChars = 500;

/** @param steps with times from `performance.now()` */
export function trialEvents(
  { instances, tracker }: Execution,
  steps: readonly TrialEvent[],
  background: ReadonlyMap<string, string>,
  store: LockStore,
): readonly TrialEvent[] {
  const requests = instances
    .flatMap(({ gate: { trace, held } }) =>
      trace.exchanges
        .filter(({ original }) => original === undefined)
        .filter(
          (one) =>
            one === held ||
            (isNovel(one) && !background.has(one.signature) && one.reply?.status !== 'resend'),
        )
        .filter((one, index) => one === held || index < maxRequestsPerInstance),
    )
    .filter(({ lockEffect }) => lockEffect !== 'acquire' && lockEffect !== 'release')
    .flatMap(({ sentMs, instance, channel, request, reply, lockEffect }): readonly TrialEvent[] =>
      sentMs === undefined
        ? []
        : [
            {
              atMs: sentMs,
              instance,
              kind: 'request',
              channel,
              text: lockEffect === 'renew' ? `a renewal, ${request.text}` : request.text,
              writes: request.effect === 'write',
              reply: reply?.text,
              rejected: reply?.status === 'rejected',
            },
          ],
    );
  const grants = tracker.grants
    .slice(0, maxGrants)
    .flatMap(({ owner, record, fromMs, toMs = 0, releasedBy }): readonly TrialEvent[] => {
      const acquire = {
        atMs: fromMs,
        instance: owner,
        kind: 'acquire',
        text: store.nameOf(record),
      } as const;
      return releasedBy === undefined
        ? [acquire]
        : [acquire, { ...acquire, atMs: toMs, kind: 'release' }];
    });
  const originMs = instances[0]?.startedMs ?? 0;
  return [...requests, ...grants, ...steps]
    .sort((a, b) => a.atMs - b.atMs)
    .map((event) => ({
      ...event,
      text: event.text.slice(0, maxTextChars),
      atMs: Math.round(event.atMs - originMs),
    }));
}
