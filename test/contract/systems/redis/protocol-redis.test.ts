import { useLab } from '../../../helpers/servers.ts';
import { describeProtocol } from '../../chaos/protocol/protocol.contract.ts';
import { redisProtocol } from './redis-protocols.ts';

const lab = useLab({ system: 'redis' });

describeProtocol({ ...redisProtocol('redis-fenced'), lab });
describeProtocol({ ...redisProtocol('redis-set-nx'), lab });
