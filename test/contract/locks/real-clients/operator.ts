/**
 * Simulates an operator: inspects a real client's lock through the adapter, then plans and executes
 * a release with the built CLI.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import { z } from 'zod';
import type { Backend } from '../../../../src/locks/backend.ts';
import { autoLimitMs } from '../../../../src/locks/lease-sampler.ts';
import { valueOf } from '../../../../src/base/domain/known.ts';
import { judgeLiveness, type LivenessVerdict } from '../../../../src/locks/model/liveness.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { fencepost } from '../../../helpers/fencepost.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import { forever } from '../backend/subject.ts';
import { testOptions } from '../../systems/redis/redis-seeder.ts';
import { parseTarget, openBackend } from '../../../../src/systems/registry.ts';

const planSchema = z.looseObject({
  expectGrant: z.string(),
  refusedBy: z.array(z.string()),
  preview: z.looseObject({
    deletes: z.array(z.looseObject({ record: z.string() })),
    wakes: z.array(z.string()),
  }),
});
export type Plan = z.output<typeof planSchema>;

const executedSchema = z.looseObject({
  outcome: z.string(),
  result: z.looseObject({ outcome: z.string() }),
  verification: z.looseObject({ outcome: z.string() }),
});
export type Executed = z.output<typeof executedSchema>;

export interface Operator {
  look(name: string): Promise<LockDetail>;
  /** The verdict of `show`. Observes for the default window if silence could count as evidence. */
  liveness(seen: LockDetail): Promise<LivenessVerdict>;
  /** Plans the release of the inspected grant, including the guards that require an override. */
  plan(seen: LockDetail): Promise<Plan>;
  /**
   * Executes the release with only these overrides and the required flags, then waits up to 5 s for
   * the next holder.
   */
  execute(seen: LockDetail, overrides: readonly string[]): Promise<Executed>;
}

/** Registers hooks. Releases skip the observation, because real clients do renew. */
export function useOperator(lab: LabHandle): Operator {
  let folder = '';
  let backend: Backend | undefined;
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'fencepost-real-clients-'));
    backend = await openBackend(parseTarget(lab.target), testOptions);
  });
  afterAll(async () => {
    await backend?.close();
    await rm(folder, { recursive: true, force: true });
  });
  const release = async (
    { ref, identity }: LockDetail,
    exitCode: number,
    flags: readonly string[],
  ): Promise<unknown> => {
    const grant = ['--expect', identity?.expect ?? '', '--observe', 'off'];
    const ran = await fencepost(['release', ref.name, ...grant, ...flags, '-o', 'json'], {
      FENCEPOST_TARGET: lab.target,
      XDG_STATE_HOME: folder,
    });
    expect(ran).toMatchObject({ code: exitCode, stderr: '' });
    return JSON.parse(ran.stdout);
  };
  return {
    async look(name) {
      const seen = await backend?.inspect({ name: parseText(name) }, forever);
      if (seen === undefined) throw new Error(`${name} is not there`);
      return seen;
    },
    async liveness(seen) {
      const brief = await backend?.sample(seen, 0, forever);
      const neededMs = (brief && valueOf(brief.neededMs)) ?? Infinity;
      const settled = neededMs > autoLimitMs || brief?.outcome === 'renewed';
      const sample = settled ? brief : await backend?.sample(seen, 'auto', forever);
      return judgeLiveness(seen, sample).verdict;
    },
    plan: async (seen) => planSchema.parse(await release(seen, 5, [])),
    async execute(seen, overrides) {
      const words = overrides.map((guard) => `--override=${guard}=its owner was asked`);
      const flags = ['--execute', '--confirm', seen.ref.name, '--verify', '5s', ...words];
      return executedSchema.parse(await release(seen, 0, flags));
    },
  };
}
