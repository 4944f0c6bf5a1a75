/** Runs the backend contract on Redis with plain string locks. */
import { useLab } from '../../../helpers/servers.ts';
import { describeRedisBackend } from './redis-backend.contract.ts';

describeRedisBackend('Redis', useLab({ system: 'redis' }));
