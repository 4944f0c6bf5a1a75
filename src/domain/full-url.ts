/** A target as a URL that connects to it again once its password is given: for journals and workers. */
import { displayEndpoint, targetUrl, tlsParams, type Target } from './target.ts';

/**
 * All of the target but its password, its options too. For programs: a word alone before the `@`
 * stays, though it may be a password that lacks its colon.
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
