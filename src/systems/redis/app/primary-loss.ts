/** The injectors of `lose-primary` in an application test. */
import { notApplied } from '../../../domain/errors.ts';
import type { PrimaryLoss } from '../../../app-test/servers/services.ts';
import type { ServerFaultContext } from '../../../chaos/server-faults/fault.ts';
import { untilTrue } from '../../../platform/until-true.ts';
import type { Endpoint } from '../../../domain/target.ts';
import { fieldsOf } from '../client/replies.ts';
import { holdReplication } from '../faults/hold-replication.ts';
import { losePrimary } from '../faults/lose-primary.ts';
import { connectionTo } from '../faults/redis-servers.ts';

const announcedWithinMs = 20_000;

export const primaryLoss: PrimaryLoss = {
  holdReplication,
  losePrimary: {
    async begin(context) {
      const active = await losePrimary.begin(context);
      if (context.target.kind !== 'redis') await waitUntilAnnounced(context, active.target);
      return active;
    },
  },
};

/** A program that tries once would give up if a seed still directed it to the dead primary. */
async function waitUntilAnnounced(context: ServerFaultContext, deadName: string): Promise<void> {
  const { target, servers, signal } = context;
  // All lab servers are on one host.
  const deadPort = servers?.all.find(({ name }) => name === deadName)?.endpoint.port;
  for (const seed of target.endpoints.filter(({ port }) => port !== deadPort)) {
    const isCurrent = async (): Promise<boolean> =>
      ((await primaryPortAt(seed, context)) ?? deadPort) !== deadPort;
    if (!(await untilTrue(isCurrent, announcedWithinMs, signal, 50)))
      throw notApplied(`clients are still directed to ${deadName}`);
  }
}

async function primaryPortAt(
  seed: Endpoint,
  { target, lock }: ServerFaultContext,
): Promise<number | undefined> {
  const connection = connectionTo(target, seed);
  try {
    if (target.kind === 'redis-sentinel') {
      const reply = await connection.send('SENTINEL', 'MASTER', target.path);
      return reply.outcome === 'ok' ? Number(fieldsOf(reply.value).get('port')) : undefined;
    }
    const reply = await connection.send('EXISTS', lock);
    if (reply.outcome === 'ok') return seed.port;
    return reply.code === 'MOVED' ? Number(reply.detail?.split(':').at(-1)) : undefined;
  } finally {
    connection.close();
  }
}
