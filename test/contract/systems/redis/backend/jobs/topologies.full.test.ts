import { useLab } from '../../../../../helpers/servers.ts';
import { describeJobLookup } from './job-lookup.contract.ts';

describeJobLookup('Redis Cluster', useLab({ system: 'redis-cluster' }));
describeJobLookup('Redis behind Sentinel', useLab({ system: 'redis-sentinel' }));
