/** Joins the registered systems with the faults of `run`, which are loaded only when they are needed. */
import type { ChaosCatalog } from '../faults/catalog.ts';
import { chaosSystems } from '../../systems/registry.ts';

export async function chaosCatalog(): Promise<ChaosCatalog> {
  const { loadCatalog } = await import('../faults/catalog.ts');
  return loadCatalog(await chaosSystems());
}
