/** Asks a server whether a request wrote anything, where its reply does not show that. */
import { ignoreExpected } from '../../base/domain/errors.ts';
import type { Exchange, Trace } from '../traffic/trace.ts';
import type { Service } from '../../chaos/services/services.ts';
import type { InstanceValve } from '../instance/valve.ts';
import { profileFor, type TimingProfile } from '../instance/profile.ts';

/** A write that overlaps another is among this many latest requests of its instance, or in flight. */
const maxRecentRequests = 50;

/** @param traces those of all instances */
export function watchWrites(
  valve: InstanceValve,
  services: ReadonlyMap<string, Service>,
  profile: TimingProfile,
  traces: readonly Trace[],
): void {
  const watches = new WeakMap<Exchange, ReturnType<typeof watchWrite>>();
  valve.on('sending', (exchange) => {
    const { channel, request, signature, ordinal, actor } = exchange;
    const service = services.get(channel);
    if (request.unreported !== true || request.blocking === true || ordinal === 0) return;
    const { acquires, renewals, releases } = profileFor(profile, actor);
    // The reads of the lock show what a request did to it.
    if (!service || [acquires, renewals, releases].some((some) => some.includes(signature))) return;
    const watch = watchWrite(exchange, service, traces);
    watches.set(exchange, watch);
    valve.delay(exchange, watch);
  });
  valve.on('replied', (exchange) => {
    const reading = watches.get(exchange)?.then((readEffect) => readEffect());
    if (reading !== undefined) valve.delay(exchange, reading);
  });
}

/** Call it before the request is forwarded, and its result when the reply has arrived. */
async function watchWrite(
  exchange: Exchange,
  service: Service,
  traces: readonly Trace[],
): Promise<() => Promise<void>> {
  const fromMs = performance.now();
  const hasChanged = await service.watchWrites?.(exchange.request).catch(ignoreExpected);
  const overlaps = (one: Exchange): boolean =>
    one !== exchange &&
    one.channel === exchange.channel &&
    one.request.effect === 'write' &&
    one.sentMs !== undefined &&
    (one.repliedMs === undefined ? one.request.blocking !== true : one.repliedMs > fromMs);
  return async () => {
    if (exchange.reply?.effect !== 'unknown') return;
    const changed = await hasChanged?.().catch(ignoreExpected);
    const isAlone = !traces.some(({ inFlight, exchanges }) =>
      [...inFlight, ...exchanges.slice(-maxRecentRequests)].some(overlaps),
    );
    if (changed === false) exchange.effect = 'wrote-nothing';
    else if (changed === true && isAlone) exchange.effect = 'wrote';
  };
}
