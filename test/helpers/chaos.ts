import { chaosCatalog } from '../../src/scenario-run/commands/catalog.ts';

/** The topologies, protocols and faults of every registered system. */
export const catalog = await chaosCatalog();
