import { describeServerLog } from './server-log.contract.ts';

describeServerLog('Redis');
