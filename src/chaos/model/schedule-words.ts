/** The words that the timelines of `run` and `test` share. */
import type { ScheduleStep } from './app-report.ts';

export const eventPhrases = {
  acquire: (lock: string): string => `acquired ${lock}`,
  release: (lock: string): string => `released ${lock}`,
  expire: (cause = 'its lease expired'): string => `lost the lock: ${cause}`,
  pause: 'was paused',
  resume: 'resumed',
  crash: 'was killed',
  cut: 'was cut off from the lock service',
} as const;

/**
 * Such as `A: resumed`, for formats that have no columns.
 * @param actor undefined for an event on the servers
 */
export function eventSentence(actor: string | undefined, text: string): string {
  return `${actor ?? 'servers'}: ${text}`;
}

export function stepSentence({ instance, text, isOnServers }: ScheduleStep): string {
  return eventSentence(isOnServers === true ? undefined : instance, text);
}
