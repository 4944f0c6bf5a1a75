/** Gives A and B their own host names, for a lock whose owner is that name, as in ShedLock. */
import { spawnSync } from 'node:child_process';
import type { InstanceName } from '../../chaos/model/app-report.ts';

/** A program looks up its own name. A loopback address resolves without an entry in /etc/hosts. */
const hostNames = { A: '127.0.0.2', B: '127.0.0.3' } as const;

/** Root needs no user namespace. Anyone else keeps their user ID in one. */
const namespaces = [['--uts'], ['--uts', '--map-current-user', '--keep-caps']];
const script = 'hostname "$0" && export HOSTNAME="$0" && exec "$@"';
const probeTimeoutMs = 5000;

export const sharedHostNote =
  'The owner of the lock is the host name, and this system does not let fencepost give A and B their own ("unshare --uts" failed). Only the data is checked, not whether one instance releases or renews the lock of the other. To check that too, give each process its own owner. In ShedLock, pass a UUID to withLockedByValue.';

let allowed: readonly (readonly string[])[] | undefined;

/** The words that precede a command. Empty if the system allows no other host name. */
export function hostNameLauncher(name: InstanceName): readonly string[] {
  const argsFor = (options: readonly string[]): string[] => [
    ...options,
    'sh',
    '-c',
    script,
    hostNames[name],
  ];
  allowed ??= namespaces.filter(
    (options) =>
      spawnSync('unshare', [...argsFor(options), 'true'], { timeout: probeTimeoutMs }).status === 0,
  );
  return allowed[0] === undefined ? [] : ['unshare', ...argsFor(allowed[0])];
}

export function canSetHostName(): boolean {
  return hostNameLauncher('A').length > 0;
}
