/** Real servers for tests: started before the tests of a file (or describe), removed after them. */
import { afterAll, beforeAll } from 'vitest';
import type { Lab, LabSpec } from '../../src/chaos/lab/lab.ts';
import { queryRedis } from '../../src/systems/redis/lab/query.ts';
import { defaultMembers, startTestLab } from './lab.ts';

export interface LabHandle {
  readonly system: string;
  /** The running lab. Only inside tests and hooks. */
  readonly lab: Lab;
  /** Its target URL. Only inside tests and hooks. */
  readonly target: string;
}

/** Applies the defaults: the topology's default member count, no TLS and no options. */
export function labSpec(spec: Pick<LabSpec, 'system'> & Partial<LabSpec>): LabSpec {
  return { members: defaultMembers(spec.system), tls: false, options: {}, ...spec };
}

/** Registers hooks that start and stop a lab around the tests of the enclosing file or describe. */
export function useLab(
  spec: Pick<LabSpec, 'system'> & Partial<LabSpec>,
  start: (spec: LabSpec) => Promise<Lab> = startTestLab,
): LabHandle {
  let running: Lab | undefined;
  beforeAll(async () => {
    running = await start(labSpec(spec));
  });
  afterAll(async () => {
    await running?.stop();
  });
  const lab = (): Lab => {
    if (running === undefined) throw new Error('the lab runs only inside tests and hooks');
    return running;
  };
  return {
    system: spec.system,
    get lab() {
      return lab();
    },
    get target() {
      return lab().target;
    },
  };
}

/** Failure detection timeout in milliseconds. */
const timeouts = '60000';
const patiently = {
  'redis-sentinel': ['SENTINEL', 'SET', 'mymaster', 'down-after-milliseconds', timeouts],
  'redis-cluster': ['CONFIG', 'SET', 'cluster-node-timeout', timeouts],
} as const;

/** Like `useLab`, with a long failure timeout so that machine load does not trigger a failover. */
export function usePatientLab(system: keyof typeof patiently): LabHandle {
  const handle = useLab({ system });
  beforeAll(async () => {
    const asked = handle.lab.servers.filter(
      ({ name }) => system === 'redis-cluster' || name.startsWith('sentinel'),
    );
    for (const { port } of asked) {
      const answer = await queryRedis(port, [patiently[system]]);
      if (!answer.startsWith('+OK')) throw new Error(answer);
    }
  });
  return handle;
}
