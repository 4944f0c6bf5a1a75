/** The faults of `fencepost test`, and how reports name them. `app-test/faults` implements them. */

/** In the order in which they run. */
export const appFaultNames = [
  'pause',
  'crash',
  'lose-reply',
  'cut',
  'lose-primary',
  'change-leader',
] as const;
export type AppFaultName = (typeof appFaultNames)[number];

/** The values of `--fault` and `faults:`. */
export const appFaultChoices = [...appFaultNames, 'all'] as const;

/** Each is followed by a request. */
export const faultHeadings: Readonly<Record<AppFaultName, string>> = {
  pause: 'A paused before',
  crash: 'A killed',
  'lose-reply': 'A lost the reply to',
  cut: 'A cut off at',
  'lose-primary': 'Primary lost before',
  'change-leader': 'Leader changed before',
};

/** A fault that `all` includes, but that does not apply to the test. */
export interface SkippedFault {
  readonly fault: AppFaultName;
  readonly reason: string;
}
