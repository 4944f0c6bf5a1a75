/** The ID of a trial, and the words for its place. */
import { pairName } from './operation-pairs.ts';
import { variantTexts } from './app-faults.ts';
import { shortRequest } from './short-request.ts';
import { lockChannel, type PausePoint, type TrialSpec } from './app-report.ts';

export function trialId({
  fault,
  point,
  timing,
  variant,
  target,
  pair = target,
  operations,
  delayMs,
}: TrialSpec): string {
  const delay = delayMs === undefined ? [] : `${delayMs}ms`;
  const place = [fault, point.id, timing === 'after' ? timing : [], variant ?? [], delay]
    .flat()
    .join(':');
  const id = pair === undefined ? place : `${place}+${pair.id}`;
  return operations === undefined ? id : `${id}@${pairName(operations)}`;
}

/** The ID of the planned trial whose result led to this one, or else its own. */
export function plannedId(id: string): string {
  return id
    .replace(/(?::(?:holder|waiter)-[\w-]+)?\+[^@]*/, '')
    .replace(/:(?:gives-up|real-pause)(?=@|$)/, '');
}

/** Describes where a fault is injected. */
export function placeText({ fault, point, timing, variant }: TrialSpec): string {
  if (variant === 'in-sequence') return `(${variantTexts[variant]})`;
  const side = fault === 'pause' ? timing && `(idle) ${timing}` : timing;
  return [variant && `(${variantTexts[variant]})`, side, pointText(point)]
    .filter(Boolean)
    .join(' ');
}

/** Names the server of a request for a reader. */
export function channelText({ channel, label }: Pick<PausePoint, 'channel' | 'label'>): string {
  return label ?? (channel === lockChannel ? 'lock server' : channel);
}

/** Describes the request of a point. */
export function pointText({ request, occurrence, lockEffect, isCommit }: PausePoint): string {
  const short = shortRequest(request);
  const text = lockEffect === undefined ? short : `${lockEffect} (${short})`;
  const numbered = occurrence > 1 ? `#${occurrence} ${text}` : text;
  return isCommit === true ? `the commit of ${numbered}` : numbered;
}
