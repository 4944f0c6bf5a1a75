/** Contract for faults on lab servers: each is independently proven, and the servers recover. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { labServers } from '../../../../src/chaos/drivers/lab.ts';
import type { Fault, FaultContext } from '../../../../src/scenario-run/faults/fault.ts';
import { whyUnavailable } from '../../../../src/chaos/server-faults/fault.ts';
import { FaultNotApplied } from '../../../../src/base/domain/errors.ts';
import type { LockProtocol } from '../../../../src/chaos/protocol/protocol.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { catalog } from '../../../helpers/chaos.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import { openFaultStage, played, unproven, type FaultStage } from './fault-stage.ts';
import { workersOnly } from '../../../../src/chaos/drivers/live-permissions.ts';
import { ServerDriver } from '../../../../src/chaos/drivers/server-driver.ts';
import type { ServerAbility } from '../../../../src/chaos/fault-table/server-command.ts';

interface ServerFaultFacts {
  readonly fault: Fault;
  readonly options?: FaultContext['options'];
  /** A prerequisite fault, run before the lock is acquired. */
  readonly before?: Fault;
  /** Minimum number of evidence items. Defaults to 2: the fault and its effect on the lock. */
  readonly minEvidence?: number;
  /** Variants of the fault with a broken injector, keyed by defect. */
  readonly mutants?: Readonly<Record<string, Fault>>;
}

export function describeServerFault(
  lab: LabHandle,
  protocol: LockProtocol,
  { fault, options = {}, before, minEvidence = 2, mutants = {} }: ServerFaultFacts,
): void {
  test(`${fault.name} is unavailable on a live ${lab.system} without permission`, () => {
    const { kind } = parseTarget(lab.target);
    const place = { support: catalog.supportOf(kind), protocol, kind };

    expect(whyUnavailable(fault, { ...place, live: workersOnly }, options)).toMatch(
      /live servers|other clients|requires --lab/,
    );
    expect(whyUnavailable(fault, { ...place, live: undefined }, options)).toBeUndefined();
  });

  describe(`${fault.name} on ${lab.system}`, () => {
    let stage: FaultStage;
    const open = async (): Promise<void> => {
      stage = await openFaultStage(
        protocol,
        lab.target,
        options,
        await labServers(catalog, lab.lab, []),
      );
      if (before !== undefined) {
        expect(unproven(await played(before, stage.context, () => Promise.resolve()))).toEqual([]);
      }
      const sent = stage.actor.send('acquire', { action: 'acquire', waitMs: 0 }, undefined);
      const result = await sent.result;
      expect(result, JSON.stringify(result)).toMatchObject({ outcome: 'ok' });
    };
    beforeEach(open);
    afterEach(() => stage.close());

    test('is independently proven, has an idempotent undo, and lets the servers recover', async () => {
      const journaled: string[] = [];
      const willDo = (what: string) => Promise.resolve(void journaled.push(what));
      const active = await fault.begin({ ...stage.context, willDo });
      expect(unproven(active.evidence)).toEqual([]);
      expect(active.evidence.length).toBeGreaterThanOrEqual(minEvidence);
      expect(journaled).toHaveLength(1);
      const ended = await active.end();
      expect(unproven(ended)).toEqual([]);
      expect(await active.end()).toEqual(ended);
      await stage.close();
      await open();
    });

    test('does nothing if the undo cannot be journaled', async () => {
      const willDo = () => Promise.reject(new Error('the disk is full'));
      await expect(fault.begin({ ...stage.context, willDo })).rejects.toThrow('the disk is full');
      const { observer, lock } = stage.context;
      expect(await observer.state(lock)).toMatchObject({ kind: 'held', owner: stage.actor.owner });
    });

    for (const [wrong, mutant] of Object.entries(mutants)) {
      test(`is not proven when its injector ${wrong}`, async () => {
        const evidence = await played(mutant, stage.context, () => Promise.resolve()).catch(
          (error: unknown) => {
            if (error instanceof FaultNotApplied) return undefined;
            throw error;
          },
        );
        if (evidence !== undefined) expect(unproven(evidence)).not.toEqual([]);
      });
    }
  });
}

/** The fault, on servers for which these abilities report success and do nothing. */
export function withIdle(fault: Fault, idle: readonly ServerAbility[], recoveryMs = 3000): Fault {
  return {
    ...fault,
    async begin(context) {
      if (context.servers === undefined) throw new Error('the fault requires servers');
      await context.servers.untilWhole();
      const { source } = context.servers;
      const servers = new ServerDriver({
        ...source,
        recoveryMs,
        can: (ability) => idle.includes(ability) || source.can(ability),
        act: (action, member) =>
          idle.includes(action) ? Promise.resolve(undefined) : source.act(action, member),
      });
      return fault.begin({ ...context, servers });
    },
  };
}
