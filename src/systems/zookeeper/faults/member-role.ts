/** Reads the role of a ZooKeeper member with the `srvr` command. */
import { connect } from 'node:net';
import type { Endpoint } from '../../../domain/target.ts';
import type { MemberRole } from '../../../chaos/faults/system-traits.ts';

export function memberRole({ host, port }: Endpoint, timeoutMs: number): Promise<MemberRole> {
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ host, port, timeout: timeoutMs }, () => socket.write('srvr'));
    socket.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
    socket.on('timeout', () => socket.destroy());
    // The close that follows is what counts.
    socket.on('error', () => undefined);
    socket.once('close', () => {
      const mode = /^Mode: (\w+)/m.exec(text)?.[1];
      resolve(mode === 'leader' || mode === 'follower' ? mode : undefined);
    });
  });
}
