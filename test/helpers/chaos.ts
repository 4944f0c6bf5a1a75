import { chaosCatalog } from '../../src/systems/registry.ts';

/** The topologies, protocols and faults of every registered system. */
export const catalog = await chaosCatalog();
