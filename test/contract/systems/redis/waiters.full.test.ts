/** test/soak/inspection/redis-waiters.test.ts repeats these tests on Redis 8 and on a Cluster. */
import { useLab } from '../../../helpers/servers.ts';
import { testWaiters } from './waiters.contract.ts';

testWaiters(useLab({ system: 'redis' }));
