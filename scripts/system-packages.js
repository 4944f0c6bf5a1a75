/**
 * Checks for the system packages that `npm run test:full` needs, and fails if any is missing.
 * With --list, prints the Debian names of the missing packages instead.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const succeeds = (file, ...args) => spawnSync(file, args, { stdio: 'ignore' }).status === 0;
const hasCommand = (name) => succeeds('sh', '-c', `command -v ${name}`);
const hasPythonModule = (name) =>
  ['/usr/bin/python3', 'python3'].some((python) => succeeds(python, '-c', `import ${name}`));
const hasCurator =
  'CURATOR_CLASSPATH' in process.env || existsSync('/usr/share/java/curator-recipes.jar');
const hasJdbc = 'CURATOR_CLASSPATH' in process.env || existsSync('/usr/share/java/postgresql.jar');
const hasLibrary = (name) => succeeds('sh', '-c', `find /usr/lib* -maxdepth 3 | grep -q ${name}`);
/** Only root can run the tests with containers. */
const isRoot = process.getuid() === 0;
const hasBrowser = ['chromium', 'chromium-browser', 'google-chrome'].some(hasCommand);

/** Debian package, purpose, and whether it is present. */
const requirements = [
  ['redis-tools', 'steps that run redis-cli, and the libraries of Redis', hasCommand('redis-cli')],
  ['python3-redis', 'redis-py locks', hasPythonModule('redis')],
  ['python3-kazoo', 'Kazoo locks', hasPythonModule('kazoo')],
  ['python3-etcd3', 'python-etcd3 locks', hasPythonModule('etcd3')],
  ['python3-psycopg2', 'Python applications that use PostgreSQL', hasPythonModule('psycopg2')],
  ['libcurator-recipes-java', 'Curator locks', hasCurator],
  ['libpostgresql-jdbc-java', 'Java applications that use PostgreSQL', hasJdbc],
  ['default-jdk-headless', 'compiling Java clients', hasCommand('javac')],
  ['maven', 'installing Java libraries', hasCommand('mvn')],
  ['pgbouncer', 'session locks behind a pooler', existsSync('/usr/sbin/pgbouncer')],
  ['pgpool2', 'ending a session behind Pgpool-II', existsSync('/usr/sbin/pgpool')],
  ['chromium', 'the HTML report', hasBrowser],
  ['prometheus', 'validating metrics and alert rules with promtool', hasCommand('promtool')],
  ['libxml2-utils', 'validating JUnit reports with xmllint', hasCommand('xmllint')],
  ['groff-base', 'the manual page', hasCommand('groff')],
  ['zsh', 'shell completion', hasCommand('zsh')],
  ['fish', 'shell completion', hasCommand('fish')],
  ['procps', 'finding processes with ps and pgrep', hasCommand('pgrep')],
  ['lsof', 'finding connections without /proc', hasCommand('lsof')],
  ['libnss-wrapper', 'PostgreSQL for a user without a name', hasLibrary('libnss_wrapper')],
  ['gcc', 'a Redis server with a shifted clock', hasCommand('cc')],
  ['libc6-dev', 'a Redis server with a shifted clock', existsSync('/usr/include/time.h')],
  ['libfaketime', 'the fault server-clock-jump', hasLibrary('libfaketimeMT')],
  ['iproute2', 'clusters in network namespaces', hasCommand('ip')],
  ['nftables', 'partitions of those clusters', existsSync('/usr/sbin/nft')],
  ...['podman', 'runc', 'netavark', 'aardvark-dns', 'iptables', 'busybox-static'].map((name) => [
    name,
    'the engine for --compose',
    !isRoot || succeeds('dpkg-query', '--status', name),
  ]),
  ['docker.io', 'the docker command', !isRoot || hasCommand('docker')],
  ['git', 'installing from a git URL', hasCommand('git')],
];

const missing = requirements.filter(([, , present]) => !present);
const names = missing.map(([name]) => name).join(' ');

if (process.argv.includes('--list')) {
  process.stdout.write(`${names}\n`);
} else if (missing.length > 0) {
  const lines = [
    'npm run test:full needs system packages that are not installed:',
    ...missing.map(([name, purpose]) => `  ${name.padEnd(25)}for ${purpose}`),
    'Install them with:',
    `  sudo apt-get install --no-install-recommends ${names}`,
  ];
  process.stderr.write(`${lines.join('\n')}\n`);
  process.exitCode = 1;
}
