/**
 * A worker whose wall clock was set: `Date` tells another time from then on, to every library of the
 * process. The monotonic clock and timers go on as they were, as they do when a machine's clock is set.
 */

const TrueDate = Date;
let offsetMs = 0;
let replaced = false;

const nowMs = (): number => TrueDate.now() + offsetMs;

/** @param byMs what the wall clock is ahead of the machine's; negative: behind; 0: right again */
export function setWallClock(byMs: number): void {
  offsetMs = byMs;
  if (replaced) return;
  replaced = true;
  globalThis.Date = new Proxy(TrueDate, {
    construct: (target, given: unknown[], newTarget) =>
      Reflect.construct(target, given.length === 0 ? [nowMs()] : given, newTarget) as Date,
    apply: () => new TrueDate(nowMs()).toString(),
    get: (target, key, receiver): unknown =>
      key === 'now' ? nowMs : Reflect.get(target, key, receiver),
  });
}
