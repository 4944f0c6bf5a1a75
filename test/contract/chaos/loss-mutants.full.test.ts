import { describeLossMutants } from './loss-mutants.ts';

// Those of a Cluster are in test/soak.
describeLossMutants('redis');
