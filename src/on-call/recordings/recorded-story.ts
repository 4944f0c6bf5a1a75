/** Converts a lock's recorded holds into events for a combined timeline. */
import type { FencingToken } from '../../locks/model/fence.ts';
import type { Text } from '../../base/domain/text.ts';
import { changeSentence } from '../watch/change-words.ts';
import type { Coverage } from './coverage.ts';
import { lowestSentence } from './recorded-grants.ts';
import type { RecordedHold, RecordedLock } from './recorded-holds.ts';

export interface SeenEvent {
  /** Time of the observation on the recorder's clock, RFC 3339. */
  readonly at: string;
  readonly what: string;
  readonly flag: boolean;
}

/** @param nameOf returns the display name of a grant's holder */
export function recordedStory(
  { holds, anomalies }: RecordedLock,
  { gaps }: Coverage,
  nameOf: (owner: Text, fence: FencingToken | undefined) => string,
): readonly SeenEvent[] {
  return [
    ...holds.flatMap((hold) => storyOf(hold, nameOf(hold.owner, hold.fence))),
    ...anomalies.map((one) => seen(one.at, changeSentence({ ...one, atMs: 0 }), true)),
    ...gaps.map(({ from, to, reason }) => seen(from, `not recorded until ${to}: ${reason}`)),
  ];
}

function storyOf(hold: RecordedHold, name: string): readonly SeenEvent[] {
  const { seenAt, sawGrant, end, lowest } = hold;
  const late = lowest?.late === true ? [lowest] : [];
  return [
    seen(seenAt, sawGrant ? `the lock is now held by ${name}` : `${name} already held the lock`),
    ...late.map((one) => seen(one.at, `${name} renewed late: ${lowestSentence(one)}`, true)),
    ...(end === undefined ? [] : [seen(end.at, `${name} no longer holds the lock${causeOf(end)}`)]),
  ];
}

function causeOf({ how, by, expired }: NonNullable<RecordedHold['end']>): string {
  if (by === 'retaken') return ': the same owner acquired it again';
  if (by === 'rewritten') return ', unless it only reentered or renewed it';
  const next = by === 'handed-over' ? ', and another owner acquired it' : '';
  if (expired === true) return `: its lease expired${next}`;
  switch (how) {
    case 'before-its-lease':
      return `: released or deleted before its lease ended${next}`;
    case 'lease-may-have-ended':
      return `: its lease ended, or it was released${next}`;
    case 'unknown':
      return `${next}; the cause was not observed`;
  }
}

function seen(at: string, what: string, flag = false): SeenEvent {
  return { at, what: `recording: ${what}`, flag };
}
