/**
 * Shifts `Date` for the whole worker process. As with a real clock change, the monotonic clock and
 * timers are unaffected.
 */

const TrueDate = Date;
let offsetMs = 0;
let replaced = false;

const nowMs = (): number => TrueDate.now() + offsetMs;

/** @param byMs the offset from the machine's clock; negative is behind, and 0 restores it */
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
