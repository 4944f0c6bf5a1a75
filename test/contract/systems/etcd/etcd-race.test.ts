/** The release race on etcd, for each convention that fencepost can release. */
import { useLab } from '../../../helpers/servers.ts';
import { describeReleaseRace } from '../../on-call/release/race.contract.ts';
import { shortRace } from '../../on-call/release/race-rounds.ts';
import {
  openEtcdArena,
  queueLayout,
  singleKeyLayout,
} from '../../on-call/release/arenas/etcd-arenas.ts';

const lab = useLab({ system: 'etcd' });

describeReleaseRace(
  'an etcd queue of keys',
  () => openEtcdArena(lab.target, queueLayout),
  shortRace,
);
describeReleaseRace(
  'a single etcd key',
  () => openEtcdArena(lab.target, singleKeyLayout),
  shortRace,
);
