/** Refuses a fault that requires a CLIENT subcommand which a hosted server does not have. */
import { TargetError, UsageError } from '../../../base/domain/errors.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { isUnknownCommand } from '../client/errors.ts';
import { withServer } from './redis-servers.ts';

/** By fault. The argument `?` is invalid, so the probe changes nothing. */
const needs: ReadonlyMap<string, { readonly probe: string; readonly instead: string }> = new Map([
  ['hold-replication', { probe: 'LIST TYPE ?', instead: 'failover or partition' }],
  ['kill-connections', { probe: 'KILL TYPE ?', instead: 'half-open' }],
  ['pause-writes', { probe: 'PAUSE ?', instead: 'cut or delay' }],
]);

/** @throws {UsageError} `fault-unavailable` */
export async function requireClientCommands(
  target: Target,
  server: Endpoint,
  faults: readonly string[],
): Promise<void> {
  for (const [fault, { probe, instead }] of needs) {
    if (!faults.includes(fault)) continue;
    const words = probe.split(' ');
    const reply = await withServer(target, server, (one) => one.send('CLIENT', ...words));
    if (reply.outcome === 'ok') continue;
    if (!isUnknownCommand(new TargetError(reply.detail ?? '', { code: 'server-error' }))) continue;
    throw new UsageError(
      `the fault ${fault} requires CLIENT ${words[0] ?? ''}, which ${displayEndpoint(server)} does not have; nothing was changed`,
      { code: 'fault-unavailable', hint: `use the fault ${instead} instead, or use --lab` },
    );
  }
}
