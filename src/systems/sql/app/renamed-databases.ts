/** Tells the readers of a temporary server that its tables have moved to a database with another name. */
import { displayEndpoint, type Endpoint } from '../../../base/domain/target.ts';

const names = new Map<string, string>();
const followers = new Map<() => Promise<void>, string>();

/** Undefined if it is the database of the server's URL. */
export function renamedDatabase(server: Endpoint): string | undefined {
  return names.get(displayEndpoint(server));
}

/** @returns a function that stops the calls */
export function followRenames(server: Endpoint, onRenamed: () => Promise<void>): () => void {
  followers.set(onRenamed, displayEndpoint(server));
  return () => followers.delete(onRenamed);
}

export async function announceRename(server: Endpoint, name: string): Promise<void> {
  const address = displayEndpoint(server);
  names.set(address, name);
  for (const [onRenamed, followed] of followers) if (followed === address) await onRenamed();
}

export function forgetRename(server: Endpoint): void {
  names.delete(displayEndpoint(server));
}
