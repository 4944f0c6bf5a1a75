/** The release race on Redis, for each releasable convention. */
import { useLab } from '../../../helpers/servers.ts';
import { describeReleaseRace } from '../../on-call/release/race.contract.ts';
import { shortRace } from '../../on-call/release/race-rounds.ts';
import {
  fencedLayout,
  openRedisArena,
  plainLayout,
  redissonLayout,
  type RedisLayout,
} from '../../on-call/release/arenas/redis-arenas.ts';

const lab = useLab({ system: 'redis' });

const open = (layout: RedisLayout) => () => openRedisArena(lab.target, layout);

describeReleaseRace('a plain Redis string', open(plainLayout), shortRace);
describeReleaseRace('a fenced Redis lock', open(fencedLayout), shortRace);
describeReleaseRace('a Redisson lock', open(redissonLayout), shortRace);
