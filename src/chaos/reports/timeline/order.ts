/** A timeline in one sentence, for a screen that has no room for its steps. */
import type { PictureEvent } from './picture.ts';

const verbs: Readonly<Partial<Record<PictureEvent['kind'], string>>> = {
  acquire: 'acquired',
  release: 'released',
  resume: 'resumed',
};
/** A longer turn keeps only its conflicts, and the events around the lock. */
const maxTurnEvents = 5;

/** Such as `Ordering: A: acquired, SELECT stock, paused → B: acquired, UPDATE stock → A: resumed`. */
export function orderSentence(events: readonly PictureEvent[]): string | undefined {
  const turns: PictureEvent[][] = [];
  for (const event of events) {
    const turn = turns.at(-1);
    if (turn !== undefined && turn[0]?.actor === event.actor) turn.push(event);
    else turns.push([event]);
  }
  return turns.length < 2 ? undefined : `Ordering: ${turns.map(turnText).join(' → ')}.`;
}

function turnText(events: readonly PictureEvent[]): string {
  const isShown = ({ kind, conflict }: PictureEvent): boolean =>
    events.length <= maxTurnEvents || kind !== 'request' || conflict === true;
  const words = events
    .map((event) => (isShown(event) ? wordFor(event) : '…'))
    .filter((word, at, all) => word !== all[at - 1]);
  return `${events[0]?.actor ?? 'servers'}: ${words.join(', ')}`;
}

function wordFor({ kind, label, tone }: PictureEvent): string {
  if (tone === 'refused') return `${label} (no effect)`;
  return tone === 'unknown' ? label : (verbs[kind] ?? label);
}
