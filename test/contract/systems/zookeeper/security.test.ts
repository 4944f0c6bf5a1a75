/** TLS, client certificates and SASL DIGEST-MD5 on a real server. */
import zookeeper from 'node-zookeeper-client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { attach } from '../../../../src/systems/zookeeper/client/attach.ts';
import { readConnections } from '../../../../src/systems/zookeeper/client/members.ts';
import { fencepost } from '../../../helpers/fencepost.ts';
import { useLab } from '../../../helpers/servers.ts';
import { forever } from '../../locks/backend/subject.ts';
import { open, release, token } from '../../on-call/release/outcomes/operator.ts';
import { aclOf, RawZooKeeper } from './zookeeper-seeder.ts';

const password = 'pä"ss\\s3cret';
const lab = useLab({
  system: 'zookeeper',
  tls: true,
  options: { 'sasl-user': 'app', 'sasl-password': password },
});
const app = `app:${encodeURIComponent(password)}@`;
const plainPort = (): string => String(lab.lab.servers[0]?.otherPorts.plaintext);
const plain = (account = ''): string => `zk://${account}127.0.0.1:${plainPort()}?admin=off`;

function secure(account: string, ...omitted: string[]): string {
  const { host, searchParams } = new URL(lab.target);
  for (const name of omitted) searchParams.delete(name);
  return `zks://${account}${host}?${searchParams.toString()}`;
}

const sessions: RawZooKeeper[] = [];
afterAll(() => Promise.all(sessions.map((session) => session.close())));

/** Holds a lock in a parent that admits only its creator and the given identity. */
async function hold(
  parent: string,
  scheme: string,
  id: string,
  permission: number = zookeeper.Permission.ALL,
) {
  const acl = [
    ...aclOf('owner:pw', 'nobody'),
    new zookeeper.ACL(permission, new zookeeper.Id(scheme, id)),
  ];
  const owner = await RawZooKeeper.open(plain(), { auth: 'owner:pw', acl });
  sessions.push(owner);
  await owner.makePath(parent);
  return { owner, path: await owner.create(`${parent}/lock-`, token(1), 'ephemeral-sequential') };
}

async function inspect(url: string, name = '/sasl') {
  return (await open(url)).inspect({ name: parseText(name) }, forever);
}

beforeAll(async () => {
  await hold('/sasl', 'sasl', 'app');
});

test.each([
  ['sasl-plaintext', 'sasl', 'app', () => `${plain(app)}&sasl=DIGEST-MD5`],
  ['sasl-tls', 'sasl', 'app', () => secure(app)],
  ['certificate', 'x509', 'CN=fencepost lab', () => secure('', 'sasl')],
  ['digest-tls', 'sasl', 'other', () => secure('owner:pw@', 'sasl')],
])('releases a protected lock: %s', async (name, scheme, id, url) => {
  const { owner, path } = await hold(`/${name}`, scheme, id);
  await expect(inspect(plain(), `/${name}`)).rejects.toMatchObject({ code: 'zookeeper-no-auth' });
  expect(await release(await open(url()), `/${name}`)).toBe('released');
  expect(await owner.read(path)).toBeUndefined();
});

test.each([
  ['auth-failed', 'JAAS', () => secure('app:wrong@')],
  ['password-needed', 'FENCEPOST_PASSWORD', () => secure('app@')],
  ['zookeeper-no-auth', 'sasl=digest-md5', () => plain(app)],
  ['tls-failed', 'ca=FILE', () => secure(app, 'ca')],
  ['tls-failed', 'cert=FILE', () => secure(app, 'cert', 'key')],
  ['tls-failed', 'servername=', () => `${secure(app)}&servername=other.test`],
  ['target-unreachable', 'zk://', () => plain().replace('zk:', 'zks:')],
  [
    'target-(unreachable|not-serving)',
    'zks://',
    () => `zk://${new URL(lab.target).host}?admin=off`,
  ],
])('both clients report %s with the remedy %s', async (code, remedy, url) => {
  const expected = {
    code: expect.stringMatching(`^${code}$`) as unknown,
    hint: expect.stringContaining(remedy) as unknown,
  };
  await expect(inspect(url())).rejects.toMatchObject(expected);
  const read = attach({
    target: parseTarget(url()),
    session: undefined,
    requestedTimeoutMs: 10_000,
    lastZxid: 0n,
    requestTimeoutMs: 5_000,
  }).then((connection) =>
    connection.getData('/sasl').finally(() => {
      connection.drop('done');
    }),
  );
  await expect(read).rejects.toMatchObject(expected);
});

test('a plan names every missing permission', async () => {
  const { path } = await hold('/read-only', 'sasl', 'app', zookeeper.Permission.READ);
  const backend = await open(secure(app));
  const seen = await backend.inspect({ name: parseText('/read-only') }, forever);
  expect(seen && (await backend.preflight(seen, {}, forever))).toMatchObject({
    result: 'denied',
    reason: `this account lacks WRITE on ${path} and DELETE on /read-only`,
  });
});

test('cons does not prove that a client of the other port is disconnected', async () => {
  const read = (url: string) => readConnections(parseTarget(url), 10_000);
  expect(await read(secure(app, 'admin') + '&admin=off')).toMatchObject({ kind: 'partial' });
  expect(await read(plain())).toMatchObject({ kind: 'partial' });
  expect(await read(secure(app))).toMatchObject({ kind: 'known' });
});

test('the audit recognizes the SASL user and the TLS port', async () => {
  const { stdout, stderr } = await fencepost(['audit', '--target', lab.target, '-o', 'json'], {
    FENCEPOST_PASSWORD: password,
  });
  const { checks } = JSON.parse(stdout) as { checks: { id: string; state: string }[] };
  expect(Object.fromEntries(checks.map(({ id, state }) => [id, state]))).toMatchObject({
    X03: 'fail',
    Z15: 'pass',
  });
  expect(stdout + stderr).not.toContain('s3cret');
});
