import { describeLossMutants } from '../../contract/scenario-run/loss-mutants.ts';

describeLossMutants('redis-cluster');
