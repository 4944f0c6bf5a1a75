/** Kills a server that the lock can do without, and restarts it when the fault ends. */
import type { Evidence } from '../../base/domain/evidence.ts';
import type { ServerDriver } from '../drivers/server-driver.ts';
import { observeAgain, wholeEvidence } from './effects.ts';
import { endOnce, type ActiveFault, type ServerFaultContext } from './fault.ts';

interface Loss {
  readonly name: string;
  /** Such as `replica`. */
  readonly role: string;
  /** The evidence if the server is down. */
  readonly fact: string;
}

export async function keepDown(
  servers: ServerDriver,
  { name, role, fact: downFact }: Loss,
  context: ServerFaultContext,
): Promise<ActiveFault> {
  const goneEvidence = async (fact: string, proves: string): Promise<Evidence> => {
    const holds = !(await servers.answers(name));
    const back = `${name} came back by itself; its "kill" command must keep it down`;
    return { source: name, atNs: context.nowNs(), fact: holds ? fact : back, proves, holds };
  };
  const hasLasted = (): Promise<Evidence> =>
    goneEvidence(`${name} is still down`, 'it was gone throughout');
  await context.willDo(`${role} ${name} killed`, { type: 'ends-with-run' });
  await context.withoutPolling(async () => {
    await servers.kill(name);
    await observeAgain(context, servers.source.recoveryMs);
  });
  return {
    target: name,
    evidence: [await goneEvidence(downFact, `a ${role} is gone`)],
    hasLasted,
    end: endOnce(async () => {
      const lasted = await hasLasted();
      await servers.recover([name]);
      return [lasted, await wholeEvidence(servers, context)];
    }),
  };
}
