import { describeLossMutants } from '../contract/chaos/loss-mutants.ts';

// The Cluster mutants are in test/soak.
describeLossMutants('redis');
