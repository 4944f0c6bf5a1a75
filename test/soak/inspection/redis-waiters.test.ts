/** The search for waiters on a Cluster, and on Redis 8. */
import { describe } from 'vitest';
import { testWaiters } from '../../contract/systems/redis/waiters.contract.ts';
import { useCondaForgeServer } from '../../helpers/conda-forge.ts';
import { useLab, usePatientLab } from '../../helpers/servers.ts';

describe('Cluster', () => {
  testWaiters(usePatientLab('redis-cluster'));
});

describe('Redis 8', () => {
  useCondaForgeServer('redis', 'redis-server=8.8.0', 'redis-server');
  testWaiters(useLab({ system: 'redis' }));
});
