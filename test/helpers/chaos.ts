import { chaosCatalog } from '../../src/cli/chaos-catalog.ts';

/** The topologies, protocols and faults of every registered system. */
export const catalog = await chaosCatalog();
