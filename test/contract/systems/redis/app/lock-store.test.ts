import { useRedis } from '../restricted/server.ts';
import { testLocksInFields } from './lock-store.contract.ts';

testLocksInFields(useRedis());
