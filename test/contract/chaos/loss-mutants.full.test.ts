import { describeLossMutants } from './loss-mutants.ts';

// The Cluster mutants are in test/soak.
describeLossMutants('redis');
