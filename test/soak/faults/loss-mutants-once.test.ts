import { describeLossMutants } from '../../contract/scenario-run/loss-mutants.ts';

// The Cluster mutants are in test/soak.
describeLossMutants('redis');
