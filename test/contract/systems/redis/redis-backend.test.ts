/** The Redis adapter against the contract of all backends, with plain string locks. */
import { useLab } from '../../../helpers/servers.ts';
import { describeRedisBackend } from './redis-backend.contract.ts';

describeRedisBackend('Redis', useLab({ system: 'redis' }));
