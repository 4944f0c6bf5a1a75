/** A test runs in a private network although the machine has neither `ip` nor `nft`. */
import { chmodSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { program, start } from '../../helpers/fencepost.ts';

/** In a mount namespace, it hides the tools and the library of `nft`, also from apt. */
const withoutTools = String.raw`cd "$HOME"
  awk -v RS= -v ORS='\n\n' '!/^Package: (libnftables1|nftables|iproute2)\n/' /var/lib/dpkg/status >status
  mount --bind status /var/lib/dpkg/status
  for file in /usr/*bin/ip /usr/sbin/nft /usr/lib/*/libnftables.so.*; do
    [ ! -f "$file" ] || mount --bind /dev/null "$file"
  done
  exec setpriv --reuid "$0" --regid "$0" --clear-groups "$@"`;

const file = {
  version: 1,
  name: 'stray',
  app: { command: [process.execPath, '-e', "fetch('http://pay.example.com/').catch(() => {})"] },
  dependencies: { api: { type: 'http' } },
};

it.each([0, 65_534])('unpacks them for the user %d', async (uid) => {
  const home = scratchFolder();
  chmodSync(home, 0o777);
  writeFileSync(join(home, 'app.yaml'), stringify(file));
  const test = [process.execPath, program, 'test', 'app.yaml', '--lab', '-o', 'json'];
  const env = { HOME: home, XDG_CACHE_HOME: `${home}/cache`, XDG_STATE_HOME: `${home}/state` };
  const words = ['--mount', 'sh', '-ec', withoutTools, String(uid), ...test];
  const { code, stdout, stderr } = await start('unshare', words, env).ended;
  expect(code, stderr).toBe(3);
  // Only nft can name the address.
  expect(stdout).toContain('pay.example.com:80');
  expect(readdirSync(env.XDG_CACHE_HOME, { recursive: true })).toEqual(
    expect.arrayContaining([expect.stringMatching(/run-ip$/), expect.stringMatching(/run-nft$/)]),
  );
});
