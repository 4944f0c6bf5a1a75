/** Audits real etcd clusters, covering each check that a lab can make pass and fail. */
import type { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findCheck } from '../../../helpers/audit-checks.ts';
import type { AuditReport } from '../../../../src/locks/model/audit/audit-report.ts';
import { parseText, stringToText } from '../../../../src/base/domain/text.ts';
import { serverChecksOf } from '../../../helpers/audit-facts.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import {
  all,
  auditOf,
  judgementsOf,
  statesOf,
  testClaims,
  type Judgements,
} from '../../release-gate/audit/stage.ts';
import { addUser, enableUsers, enter, grantLease, openTarget, rawEtcd } from './etcd-seeder.ts';

const three = useLab({ system: 'etcd', members: 3 });
/** So small that a few writes fill it. */
const tiny = useLab({ system: 'etcd', options: { 'quota-backend-bytes': '24000' } });
let raw: Etcd3;

beforeAll(() => {
  raw = rawEtcd(three.target);
});
afterAll(() => {
  raw.close();
});

function audit(url: string): Promise<AuditReport> {
  return auditOf(openTarget(url), serverChecksOf('etcd'), { leaseMs: 10_000 });
}

async function judgements(url: string): Promise<Judgements> {
  return judgementsOf(await audit(url));
}

const put = (key: string, lease: string) =>
  raw.kv.put({ key: Buffer.from(key), value: Buffer.from('host-1'), lease });

/** Reports whether every member has the lease. Members can lag on a busy machine. */
async function everywhere(lease: string): Promise<boolean> {
  const members = three.lab.servers.map(({ port }) => rawEtcd(`etcd://127.0.0.1:${port}`));
  try {
    const lists = await Promise.all(members.map((member) => member.leaseClient.leaseLeases()));
    return lists.every(({ leases }) => leases.some(({ ID }) => ID === lease));
  } finally {
    for (const member of members) member.close();
  }
}

describe('an audit of etcd', () => {
  test('passes three healthy members and a lock with its own lease', async () => {
    const lease = await grantLease(raw, 60 * 4);
    await put('/locks/a/1', lease);
    await until('every member knows the lease', () => everywhere(lease));
    const found = await judgements(three.target);
    const well = ['E01', 'E02', 'E05', 'E06', 'E07', 'E08', 'E09', 'E10', 'E13', 'E15'];
    expect(statesOf(found, well)).toEqual(all('pass', well));
    // Elections depend on machine load, so only require that the result is known.
    for (const id of ['E03', 'E14']) expect(found.get(id)?.state).not.toBe('unknown');
    // New members have too few samples for a pass.
    expect(found.get('E04')?.state).not.toBe('pass');
    expect(statesOf(found, ['E11', 'E12', 'X03'])).toEqual({
      E11: 'fail',
      E12: 'not-applicable',
      X03: 'fail',
    });
  });

  test('reports cluster-wide checks as unknown if the target lists only one member', async () => {
    const [first = ''] = three.target.split(',');
    const found = await judgements(first);
    expect(statesOf(found, ['E02', 'E10'])).toEqual({ E02: 'unknown', E10: 'unknown' });
  });

  test('fails locks with a missing, short or shared lease', async () => {
    const shared = await grantLease(raw, 30);
    await put('/locks/immortal/1', '0');
    await put('/locks/short/1', await grantLease(raw, 3));
    await put('/locks/b/1', shared);
    await put('/locks/c/1', shared);
    const found = await judgements(three.target);
    const bad = { E07: 'fail', E08: 'fail', E09: 'fail' };
    expect(statesOf(found, Object.keys(bad))).toEqual(bad);
    await raw.kv.deleteRange({ key: Buffer.from('/'), range_end: Buffer.from('0') });
  });

  test('fails a cluster that has compacted all of its history', async () => {
    const { header } = await put('/other', '0');
    await raw.kv.compact({ revision: header.revision, physical: true });
    expect((await judgements(three.target)).get('E15')?.state).toBe('fail');
  });

  test('fails a single member with a full database and an active alarm', async () => {
    const full = rawEtcd(tiny.target);
    const filler = { key: Buffer.from('/filler'), value: Buffer.alloc(8000) };
    await until('the alarm is raised', () =>
      full.kv.put(filler).then(
        () => false,
        (error: unknown) => String(error).includes('space exceeded'),
      ),
    );
    full.close();
    const found = await judgements(tiny.target);
    const bad = { E01: 'fail', E05: 'fail', E06: 'fail' };
    expect(statesOf(found, Object.keys(bad))).toEqual(bad);
    expect(found.get('E10')?.state).toBe('not-applicable');
  });
});

describe('with users', () => {
  const as = (user: string) => three.target.replace('etcd://', `etcd://${user}:pw@`);

  test('reports write access as far as the auditing account can see it', async () => {
    const every = { key: Buffer.of(0), range_end: Buffer.of(0) };
    await addUser(raw, { name: 'reader', password: 'pw' }, { permType: 'Read', ...every });
    await addUser(raw, { name: 'app', password: 'pw' }, { permType: 'Readwrite', ...every });
    await enableUsers(raw, 'pw');
    const reader = await judgements(as('reader'));
    expect(statesOf(reader, ['X03', 'E12'])).toEqual({ X03: 'pass', E12: 'unknown' });
    expect((await judgements(as('app'))).get('X03')?.state).toBe('fail');
    const root = await judgements(as('root'));
    expect(root.get('E12')).toMatchObject({ state: 'fail', found: 'app may write every key' });
    const rooted = rawEtcd(as('root'));
    await rooted.auth.roleRevokePermission({ role: 'app', ...every });
    rooted.close();
    expect((await judgements(as('root'))).get('E12')?.state).toBe('pass');
  });

  test("derives an application's lock permissions from its roles' key ranges", async () => {
    const rights = async (user: string, asked = 'root') => {
      const opening = openTarget(as(asked));
      const found = await auditOf(
        opening,
        [findCheck('E17')],
        { leaseMs: 10_000 },
        stringToText(user),
      );
      return judgementsOf(found).get('E17');
    };
    // Use one member. Another could have a stale user list and reject the request.
    const rooted = rawEtcd(as('root').replace(/,.*/, ''));
    const range = { key: Buffer.from('/own/'), range_end: Buffer.from('/own0') };
    await addUser(rooted, { name: 'own', password: 'pw' }, { permType: 'Readwrite', ...range });
    await addUser(rooted, { name: 'blind', password: 'pw' }, { permType: 'Write', ...range });
    for (const name of ['/own/a', '/other/a']) await enter(rooted, parseText(name), 'host-1', 60);
    rooted.close();
    const may = 'take: own is allowed; renew: own is allowed; release: own is allowed';
    expect(await rights('own')).toMatchObject({ state: 'pass', found: may });
    expect(await rights('blind')).toMatchObject({
      state: 'fail',
      found: expect.stringContaining('take: blind lacks permission for get /own/a/') as string,
    });
    expect(await rights('root')).toMatchObject({
      state: 'fail',
      found: expect.stringContaining('destructive permissions: root has the role root') as string,
    });
    expect(await rights('nobody')).toMatchObject({ reason: 'there is no user nobody' });
    expect(await rights('blind', 'reader')).toMatchObject({
      reason: 'the roles of blind are visible only to root and to blind',
    });
  });
});

testClaims('etcd/audit');
