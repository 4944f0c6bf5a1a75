/** Temporary servers for one benchmark. */
import type { Lab } from '../../src/chaos/lab/lab.ts';
import { startTestLab } from '../helpers/lab.ts';

/** Runs `work` on a new server and always stops the server afterward. */
export async function withLab<T>(
  system: string,
  work: (lab: Lab, port: number) => Promise<T>,
  options: Readonly<Record<string, string>> = {},
): Promise<T> {
  const lab = await startTestLab({ system, members: 1, tls: false, options });
  try {
    const [server] = lab.servers;
    if (server === undefined) throw new Error('a lab has a server');
    return await work(lab, server.port);
  } finally {
    await lab.stop();
  }
}
