/** Clients that keep asking a Redis server, and what a sample reports about them. */
import { Redis } from 'ioredis';
import { expect, onTestFinished } from 'vitest';
import type { LockRequests } from '../../../src/locks/model/requests.ts';
import type { Ran } from '../../helpers/fencepost.ts';

/** Calls `step` until the end of the test, and resolves after the first call. */
export async function repeat(step: () => Promise<unknown>, everyMs = 80): Promise<void> {
  await step();
  const timer = setInterval(() => void step().catch(() => undefined), everyMs);
  onTestFinished(() => {
    clearInterval(timer);
  });
}

export function namedClient(port: number, connectionName: string): Redis {
  const client = new Redis(port, '127.0.0.1', { connectionName });
  onTestFinished(() => {
    client.disconnect();
  });
  return client;
}

/** The name and the role of each client in the JSON output of `show` or `release`. */
export function rolesIn({ code, stdout, stderr }: Ran): readonly string[] {
  expect(code, stderr).toBe(0);
  const { requests } = JSON.parse(stdout) as { requests: LockRequests };
  return requests.clients.map(({ name, session, role }) => `${name ?? session} ${role}`).sort();
}
