/** The controls of a worker's proxy, which are the same for TCP and HTTP/2. */
import type { Listener } from './listen.ts';
import type { ProxyFaults } from './proxy-faults.ts';
import type { TcpProxyOptions, WorkerProxy } from './proxy.ts';

/** A worker connection and its upstream connection. */
interface ConnectionPair {
  readonly outOfStep: boolean;
  readonly upstreamAddress: string | undefined;
  /** Closes the server side, and leaves the worker side open. @returns whether it was open */
  halve(): boolean;
  readonly isHalf: boolean;
  destroy(): void;
}

/** @param connections the live set of open connections */
export function workerProxy(
  { name, upstream }: Pick<TcpProxyOptions, 'name' | 'upstream'>,
  listener: Listener,
  faults: ProxyFaults,
  connections: ReadonlySet<ConnectionPair>,
  usedAddresses: ReadonlySet<string> = new Set(),
): WorkerProxy {
  const openHalves = (): ConnectionPair[] => [...connections].filter(({ isHalf }) => isHalf);
  let closedHalves = 0;
  return {
    ...listener,
    name,
    upstream,
    arm: (rule) => faults.arm(rule),
    cut(direction) {
      faults.cut(direction);
    },
    delay(direction, delayMs) {
      faults.delay(direction, delayMs);
    },
    halve: () => [...connections].filter((one) => one.halve()).length,
    halves: () => ({ open: openHalves().length, closed: closedHalves }),
    closeHalves() {
      for (const half of openHalves()) {
        half.destroy();
        closedHalves += 1;
      }
    },
    heal() {
      faults.heal();
      for (const connection of connections) if (connection.outOfStep) connection.destroy();
    },
    counters: (direction) => faults.counters(direction),
    upstreamAddresses: () => [...connections].flatMap((one) => one.upstreamAddress ?? []),
    usedAddresses,
    async close() {
      faults.close();
      for (const connection of connections) connection.destroy();
      await listener.close();
    },
  };
}
