/**
 * Silently breaks a worker's connections to the lock service, like a firewall that drops their
 * state. The server's side closes. The worker's side stays open and accepts writes. New connections
 * are unaffected.
 */
import { z } from 'zod';
import { notApplied } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import type { WorkerProxy } from '../../chaos/proxy/proxy.ts';
import type { Fault, FaultContext } from './fault.ts';
import { endOnce, type ActiveFault } from '../../chaos/server-faults/fault.ts';
import { untilTrue } from '../../base/platform/until-true.ts';

/** Applies the fault to a proxy. Tests replace it to verify the evidence. */
interface HalfOpenInjector {
  halve(proxy: WorkerProxy): void;
  close(proxy: WorkerProxy): void;
}

const byProxy: HalfOpenInjector = {
  halve: (proxy) => void proxy.halve(),
  close(proxy) {
    proxy.closeHalves();
  },
};
const seenWithinMs = 2000;

/** @param broken overrides parts of the default injector */
export function createHalfOpen(broken: Partial<HalfOpenInjector> = {}): Fault {
  return {
    name: 'half-open',
    title: "silently break a worker's connections to the lock service",
    options: z.strictObject({}),
    kind: 'lasting',
    needsProxies: true,
    undo: 'close the remaining connections; if fencepost crashes, kill the worker',
    begin: (context) => beginHalfOpen(context, { ...byProxy, ...broken }),
  };
}

export const halfOpen: Fault = createHalfOpen();

async function beginHalfOpen(
  context: FaultContext,
  injector: HalfOpenInjector,
): Promise<ActiveFault> {
  const { worker, nowNs } = context;
  const before = worker.proxies.service.flatMap((proxy) => proxy.upstreamAddresses());
  if (before.length === 0) {
    throw notApplied(`worker ${worker.id} has no connection to the lock service`);
  }
  await context.willDo(`connections of worker ${worker.id} half open`, { type: 'ends-with-run' });
  const count = (what: 'open' | 'closed'): number =>
    worker.proxies.service.reduce((sum, proxy) => sum + proxy.halves()[what], 0);
  const reportedBefore = count('closed');
  for (const proxy of worker.proxies.service) injector.halve(proxy);
  const open = count('open');
  const end = (): Promise<readonly Evidence[]> => {
    const [left, reported] = [count('open'), count('closed') - reportedBefore];
    for (const proxy of worker.proxies.service) injector.close(proxy);
    const itself = open - left - reported;
    return Promise.resolve([
      {
        source: `proxies of ${worker.id}`,
        atNs: nowNs(),
        fact:
          `${left} stayed open, ${itself} were closed by the worker` +
          (reported === 0 ? '' : `, ${reported} were reported closed early`),
        proves: 'the worker was not notified',
        holds: reported === 0 && count('open') === 0,
      },
    ]);
  };
  const evidence: readonly Evidence[] = [
    {
      source: `proxies of ${worker.id}`,
      atNs: nowNs(),
      fact: `${open} of ${before.length} connections are open only on the worker's side`,
      proves: `worker ${worker.id} has not detected the failure`,
      holds: open >= before.length,
    },
    await closedEvidence(context, before),
  ];
  return { target: worker.id, evidence, end: endOnce(end) };
}

async function closedEvidence(
  { observer, worker, nowNs, signal }: FaultContext,
  before: readonly string[],
): Promise<Evidence> {
  let seen: readonly string[] | undefined;
  const gone = async (): Promise<boolean> => {
    seen = await observer.clientAddresses();
    // If the service does not list its clients, check the proxies' upstream connections.
    const open = seen ?? worker.proxies.service.flatMap((proxy) => proxy.upstreamAddresses());
    return !before.some((address) => open.includes(address));
  };
  const holds = await untilTrue(gone, seenWithinMs, signal);
  const who = seen === undefined ? 'the proxies have' : 'the server has';
  return {
    source: seen === undefined ? 'proxies' : 'server',
    atNs: nowNs(),
    fact: holds
      ? `${who} closed all of these connections`
      : `${who} not closed all of these connections`,
    proves: 'the connections are broken',
    holds,
  };
}
