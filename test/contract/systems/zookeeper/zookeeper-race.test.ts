/** The release race on ZooKeeper, for each releasable naming scheme. */
import { useLab } from '../../../helpers/servers.ts';
import { describeReleaseRace } from '../../on-call/release/race.contract.ts';
import { shortRace } from '../../on-call/release/race-rounds.ts';
import {
  guidLayout,
  openZooKeeperArena,
  plainEphemeralLayout,
  sequentialLayout,
  writtenEphemeralLayout,
  type ZooKeeperLayout,
} from '../../on-call/release/arenas/zookeeper-arenas.ts';

const lab = useLab({
  system: 'zookeeper',
  options: { 'admin.enableServer': 'false', '4lw': 'off' },
});

const open = (layout: ZooKeeperLayout) => () => openZooKeeperArena(lab.target, layout);

describeReleaseRace('one ephemeral ZooKeeper node', open(plainEphemeralLayout), shortRace);
describeReleaseRace(
  'an ephemeral ZooKeeper node that its owner writes',
  open(writtenEphemeralLayout),
  shortRace,
);
describeReleaseRace('sequential ZooKeeper nodes', open(sequentialLayout), shortRace);
describeReleaseRace('ZooKeeper nodes named by a GUID', open(guidLayout), shortRace);
