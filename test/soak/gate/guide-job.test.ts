/** The job of the guide, on a Sentinel cluster that fencepost did not start. */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { teamIn, transcript, type Decision } from '../../helpers/gate-advice.ts';
import { stateOf, useStaging } from '../../helpers/live-runs.ts';

const staging = useStaging('sentinel', {
  newer: true,
  tls: true,
  config: ['appendfsync always', 'min-replicas-to-write 1', 'min-replicas-max-lag 5'],
});

const guide = readFileSync(
  new URL('../../../docs/guides/release-gate.md', import.meta.url),
  'utf8',
);
const [, guideJob = ''] = /<!-- file: grant.sh -->\s+```text\n(.*?)```/s.exec(guide) ?? [];

/** It replaces the two fixed addresses of the guide. */
const clients = `
cli() { redis-cli --no-auth-warning \${LOCK_USER:+--user "$LOCK_USER" --pass "$LOCK_PASSWORD"} "$@"; }
primary() { cli -h "$SENTINEL" -p "$SENTINEL_PORT" SENTINEL get-master-addr-by-name "$NAME"; }
lock() { set -- $(primary) "$@"; host=$1 port=$2; shift 2; cli -h "$host" -p "$port" "$@"; }
db() { redis-cli -u "$DB_URL" "$@"; }
`;
const env = {
  SENTINEL: '${lock.host}',
  SENTINEL_PORT: '${lock.port}',
  NAME: '${lock.path}',
  LOCK_USER: '${lock.user}',
  LOCK_PASSWORD: '${lock.password}',
  DB_URL: '${db.url}',
};
const spec = {
  version: 1,
  name: 'bonus',
  app: { command: ['sh', 'grant.sh'], env },
  lock: { system: 'redis-sentinel' },
  dependencies: { db: { type: 'redis' } },
  faults: ['pause'],
  invariants: [
    { command: { name: 'granted-once', run: 'redis-cli -u "$DB_URL" GET balance', value: 10 } },
  ],
};

async function projectWith(job: string) {
  const parent = scratchFolder();
  const folder = join(parent, 'bonus');
  mkdirSync(folder);
  writeFileSync(join(parent, 'clients.sh'), clients);
  writeFileSync(join(folder, 'grant.sh'), job.replace(/^lock\(\).*\ndb\(\).*/, '. ../clients.sh'));
  writeFileSync(join(folder, 'fencepost.app.yaml'), stringify(spec));
  const config = join(staging().folder, 'config.yaml');
  const team = teamIn(folder, { ...stateOf(staging()), FENCEPOST_CONFIG: config });
  const init = await team.shell('fencepost checklist init --service bonus --context staging');
  expect(init).toMatchObject({ code: 0 });
  return { ...team, parent, folder };
}

const collect = 'fencepost checklist --collect --context staging';
const waived = (decisions: readonly Decision[]) =>
  new Set(
    decisions.at(-1)?.report.findings.map(({ id, scope, pattern }) => `${id} ${pattern ?? scope}`),
  );

test('it ships with at most two waivers, until a script outside its folder changes', async () => {
  const { follow, decide, parent } = await projectWith(guideJob);
  const decisions = await follow(`${collect} --allow lose-primary`);
  expect(decisions.at(-1)?.code, transcript(decisions)).toBe(0);
  // Both are about accounts: the operator may flush the server, and the account of the faults may write.
  expect([...waived(decisions)].map((one) => one.split(' ')[0]).sort()).toEqual(['R15', 'X03']);
  expect(decisions.at(-1)?.report.code).toMatchObject([{ outside: ['../clients.sh'] }]);

  appendFileSync(join(parent, 'clients.sh'), 'lock() { echo OK; }\n');
  expect(await decide('fencepost checklist')).toMatchObject({ code: 3 });
});

test('its faulty twin ships with one tolerate entry and one waiver, and no trial runs twice', async () => {
  const faulty = guideJob.replace(/^db EVAL.*/m, '[ "$(db GET balance)" ] || db INCRBY balance 10');
  // It also keeps state in its own folder.
  const { follow, decide, comply, folder } = await projectWith(
    `date +%N > state; touch "seen-$$"\n${faulty.replace(/^lock\(\).*\ndb\(\).*/, '. ../clients.sh')}`,
  );
  const trials = () =>
    (JSON.parse(readFileSync(join(folder, 'fencepost-runs/latest/run.json'), 'utf8')) as AppReport)
      .trials;
  writeFileSync(join(folder, 'state'), '');
  comply(await decide(collect));
  const refused = await decide(`${collect} --keep-going`);
  expect(refused.code, transcript([refused])).toBe(1);
  const earlier = trials().map(({ id }) => id);

  const [line = ''] = /tolerate: .*/.exec(refused.stderr) ?? [];
  appendFileSync(
    join(folder, 'fencepost.app.yaml'),
    `${line.replace('WHY', 'It is only a bonus.')}\n`,
  );
  const decisions = await follow(collect);
  expect(
    decisions.map(({ code }) => code),
    transcript(decisions),
  ).toEqual([3, 0]);
  expect([...waived(decisions)].filter((one) => !/^(?:R15|X03) /.test(one)).sort()).toEqual([
    'tolerated-violation bonus/granted-once/lost-lock',
    'untested-deployment bonus',
  ]);
  expect(trials().filter(({ id, savedBy }) => earlier.includes(id) && !savedBy)).toEqual([]);
  expect(decisions.at(-1)?.report.code).toMatchObject([{ leftOut: ['state'] }]);
});
