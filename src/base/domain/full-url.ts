/** Serializes a target for journals and workers. */
import { displayEndpoint, targetUrl, tlsParams, type Target } from './target.ts';

/**
 * Returns the full URL with its options and no password. Not for display: a lone word before the
 * `@` is kept, although it may be a password that lacks its colon.
 */
export function urlWithoutPassword(target: Target): string {
  const options = new URLSearchParams();
  for (const [name, field] of Object.entries(tlsParams)) {
    const value = target.tls?.[field];
    if (value !== undefined) options.set(name, value);
  }
  if (target.tls?.verify !== undefined) options.set('verify', target.tls.verify);
  for (const { announced, reachable } of target.natMap) {
    options.append('nat', `${displayEndpoint(announced)}~${displayEndpoint(reachable)}`);
  }
  for (const [name, value] of Object.entries(target.options)) options.set(name, value);
  const url = targetUrl(target, encodeURIComponent(target.username ?? ''));
  return options.size === 0 ? url : `${url}?${options.toString()}`;
}

/** Holds the password: never print it. */
export function urlWithPassword(target: Target): string {
  const shown = urlWithoutPassword(target);
  if (target.password === undefined) return shown;
  const user = encodeURIComponent(target.username ?? '');
  const secret = encodeURIComponent(target.password.reveal());
  return shown.replace(/^([a-z+]+:\/\/)(?:[^@/]*@)?/, (_, scheme) => `${scheme}${user}:${secret}@`);
}
