/** A user's lease table in the backend contract and in the release race. */
import { valueOf } from '../../../../src/base/domain/known.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import type { BackendUnderTest, SeededGrant, Seeder } from '../../locks/backend/subject.ts';
import { keepTrying, type ReleaseArena } from '../../on-call/release/arenas/arena.ts';
import { rawText } from '../../../../src/systems/sql/backend/rows.ts';
import { connect, inSeconds, openSql, type TestDatabase } from './database.ts';

export function sqlSubject({ url, query }: TestDatabase): BackendUnderTest {
  const leasesMs = new Map<string, number>();
  const update = (set: string, { ref, owner }: SeededGrant, ...values: string[]) =>
    query(
      `UPDATE job_lease SET ${set} WHERE name = ? AND owner = ?`,
      ...values,
      ref.name,
      rawText(owner),
    );
  const seeder: Seeder = {
    name: stringToText,
    async take(name, owner, leaseMs) {
      leasesMs.set(name, leaseMs);
      await query(
        `INSERT INTO job_lease VALUES (?, ?, 1, ${inSeconds(leaseMs / 1000)})`,
        name,
        owner,
      );
      return { ref: { name }, owner: stringToText(owner) };
    },
    async renew(grant) {
      await update(`lease_until = ${inSeconds((leasesMs.get(grant.ref.name) ?? 0) / 1000)}`, grant);
    },
    async steal(grant, owner, leaseMs) {
      await update(
        `owner = ?, attempt = attempt + 1, lease_until = ${inSeconds(leaseMs / 1000)}`,
        grant,
        owner,
      );
      return { ...grant, owner: stringToText(owner) };
    },
    async end(grant) {
      await update('owner = NULL', grant);
    },
    isThere: async ({ ref, owner }) =>
      (await query('SELECT 1 FROM job_lease WHERE name = ? AND owner = ?', ref.name, owner))
        .count === 1,
    async other(name) {
      await query('INSERT INTO job_lease VALUES (?, NULL, 0, NULL)', name);
    },
    close: () => Promise.resolve(),
  };
  return {
    facts: {
      names: 'printable-text',
      holderIs: 'owner-value',
      lease: 'ttl',
      whenFree: 'free',
      otherRecords: 'free',
      hold: 'refused',
      history: 'present-holder',
      fence: 'every-grant',
      readOnlyAccount: 'refused',
    },
    open: () => openSql(url()),
    openAt: (port) => openSql(url().replace(/:\d+\//, `:${port}/`)),
    openReadOnly: () => openSql(url('reader')),
    seed: () => Promise.resolve(seeder),
    pattern: (beginning) => stringToText(`${beginning}*`),
  };
}

export async function rowArena({ url, query }: TestDatabase): Promise<ReleaseArena> {
  const [first, next, operator, backend] = await Promise.all([
    connect(url()),
    connect(url()),
    connect(url()),
    openSql(url()),
  ]);
  return {
    backend,
    reusesName: () => true,
    ref: (round) => ({ name: stringToText(`race-${round}`), convention: 'jobs' }),
    async take({ name }, owner) {
      await first.query(`INSERT INTO job_lease VALUES (?, ?, 1, ${inSeconds(3600)})`, name, owner);
    },
    async lose({ name }, owner, { ends }) {
      await first.query(
        `UPDATE job_lease SET ${ends === 'release' ? 'owner = NULL' : `lease_until = ${inSeconds(-1)}`} WHERE name = ? AND owner = ?`,
        name,
        owner,
      );
    },
    takeNext: ({ name }, owner) =>
      keepTrying(name, async () => {
        const acquire = `UPDATE job_lease SET owner = ?, attempt = attempt + 1, lease_until = ${inSeconds(3600)} WHERE name = ? AND (owner IS NULL OR lease_until < ${inSeconds(0)})`;
        return (await next.query(acquire, owner, name)).count === 1;
      }),
    async readRecord({ name }) {
      const [row] = (
        await query(
          `SELECT owner, lease_until > ${inSeconds(0)} FROM job_lease WHERE name = ?`,
          name,
        )
      ).rows;
      return row && { owner: String(row[0]), intact: Boolean(row[1]) };
    },
    naive: [
      {
        title: 'SELECT, then UPDATE by name',
        async release({ ref, holders }) {
          const { rows } = await operator.query(
            'SELECT owner FROM job_lease WHERE name = ?',
            ref.name,
          );
          if (rows[0]?.[0] === valueOf(holders)?.[0]?.owner)
            await operator.query('UPDATE job_lease SET owner = NULL WHERE name = ?', ref.name);
        },
      },
    ],
    async close() {
      await Promise.all([first, next, operator, backend].map((one) => one.close()));
    },
  };
}
