/** Redis conventions, most specific first. With equal confidence, the earlier one wins. */
import { bullmq } from './bullmq.ts';
import { distributedLockMutex } from './distributed-lock-mutex.ts';
import { distributedLockReadWrite } from './distributed-lock-read-write.ts';
import { fencepostFenced } from './fencepost-fenced.ts';
import { huey } from './huey.ts';
import { redisJobLocks } from './job-locks.ts';
import { laravel } from './laravel.ts';
import { anyMember } from './member.ts';
import { ownerSet } from './owner-set.ts';
import { plainRedis } from './plain.ts';
import { pythonRedisLock } from './python-redis-lock.ts';
import { takenIds } from './taken-ids.ts';
import { emptyTokenList, tokenList } from './token-list.ts';
import { redisTokenLocks } from './token-locks.ts';
import { redfour } from './redfour.ts';
import { redisson } from './redisson.ts';
import { redissonLatch, redissonSemaphore } from './redisson-counters.ts';
import { redissonFasterMultiLock } from './redisson-faster-multilock.ts';
import { redissonPermits } from './redisson-permits.ts';
import { redissonReadWrite } from './redisson-read-write.ts';
import { resqueLock } from './resque-lock.ts';
import { rueidislock } from './rueidislock.ts';
import { shedlockRedis } from './shedlock.ts';
import { sidekiqUniqueJobs } from './sidekiq-unique-jobs.ts';
import type { RedisConvention } from './types.ts';
import { redisTokenSets } from './token-set-libraries.ts';

export const redisConventions: readonly RedisConvention[] = [
  fencepostFenced,
  redissonReadWrite,
  redissonFasterMultiLock,
  redisson,
  redissonPermits,
  redissonSemaphore,
  redissonLatch,
  sidekiqUniqueJobs,
  rueidislock,
  redfour,
  huey,
  bullmq,
  ...redisJobLocks,
  ...takenIds,
  shedlockRedis,
  distributedLockReadWrite,
  ...redisTokenSets,
  tokenList,
  emptyTokenList,
  ownerSet,
  anyMember,
  distributedLockMutex,
  resqueLock,
  laravel,
  ...redisTokenLocks,
  plainRedis,
  // Its weak match, any `lock:` key, says no more than the plain one.
  pythonRedisLock,
];
