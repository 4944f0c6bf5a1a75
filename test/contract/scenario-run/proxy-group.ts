/** Controls all of a worker's lock server proxies as one. */
import type { WorkerProxy } from '../../../src/chaos/proxy/proxy.ts';

/** The proxy methods that tests use. */
export type ProxyGroup = Pick<
  WorkerProxy,
  'arm' | 'cut' | 'delay' | 'heal' | 'upstreamAddresses'
> & {
  readonly framesToServer: () => number;
};

/** With `one-server`, the other servers only redirect clients. */
export type AnsweredBy = 'every-server' | 'one-server';

/**
 * Groups proxies. A rule hits once it has hit on every answering server. Byte counts are summed.
 */
export function groupOf(
  proxies: readonly WorkerProxy[],
  answeredBy: AnsweredBy = 'every-server',
): ProxyGroup {
  const each = (act: (proxy: WorkerProxy) => void) => {
    for (const proxy of proxies) act(proxy);
  };
  return {
    arm(rule) {
      const armed = proxies.map((proxy) => proxy.arm(rule));
      const each = armed.map((one) => one.hit);
      const onOne = Promise.race(each.map((one) => one.then((value) => [value])));
      const awaited = answeredBy === 'one-server' ? onOne : Promise.all(each);
      const hit = awaited.then((hits) => {
        const sum = (of: (one: NonNullable<(typeof hits)[number]>) => number) =>
          hits.reduce((total, one) => total + (one === undefined ? 0 : of(one)), 0);
        const [first] = hits;
        if (first === undefined || hits.includes(undefined)) return undefined;
        return {
          ...first,
          requestBytesForwarded: sum((one) => one.requestBytesForwarded),
          replyBytesReceived: sum((one) => one.replyBytesReceived),
          replyBytesForwarded: sum((one) => one.replyBytesForwarded),
        };
      });
      return {
        hit,
        disarm: () => {
          for (const one of armed) one.disarm();
        },
      };
    },
    cut: (way) => {
      each((proxy) => {
        proxy.cut(way);
      });
    },
    delay: (way, delayMs) => {
      each((proxy) => {
        proxy.delay(way, delayMs);
      });
    },
    heal: () => {
      each((proxy) => {
        proxy.heal();
      });
    },
    upstreamAddresses: () => proxies.flatMap((proxy) => [...proxy.upstreamAddresses()]),
    framesToServer: () =>
      proxies.reduce((total, proxy) => total + proxy.counters('to-server').framesIn, 0),
  };
}
