/**
 * `npm run bench`: measures fencepost against a peer, a lower bound or an earlier build in the
 * same run. Each target is printed as met or missed, which does not affect the exit code.
 * A survey runs only if it is named, and exits 1 if a result is not the known one.
 */
import { appOperations } from './app-operations.ts';
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { UsageError } from '../../src/base/domain/errors.ts';
import { appJobs, appLoad, appLoops, appReuse, appSpring } from './app-reuse.ts';
import { appRequests } from './app-requests.ts';
import {
  appBilling,
  appBillingMinute,
  appKeywords,
  appOrders,
  appPublisher,
} from './app-services.ts';
import { appOscar, appVendure } from './app-shops.ts';
import { appIsolation } from './app-isolation.ts';
import { appSweep } from './app-sweep.ts';
import { appUnusedData } from './app-unused-data.ts';
import { wholePrograms } from './app-core.ts';
import { appPeers } from './app-peers.ts';
import { appWaiter } from './app-waiter.ts';
import type { Bench, BenchOptions, Row, Sizes } from './bench.ts';
import { buildOf, workingTree } from './builds.ts';
import { checkHistories } from './check-histories.ts';
import { etcdListing } from './etcd-listing.ts';
import { proxies } from './proxies.ts';
import { redisCache, redisDistant } from './redis-cache.ts';
import { redisJobs } from './redis-jobs.ts';
import { redisListing, redisStuck } from './redis-listing.ts';
import { recordedListing } from './recorded-listing.ts';
import { redisOneLock, redisWord } from './redis-search.ts';
import { sampleCost } from './sample.ts';
import { redisWatch } from './redis-watch.ts';
import { toJson, toTable } from './report.ts';
import { serverLogs } from './server-logs.ts';
import { sqlBlockers, sqlClaims, sqlListing } from './sql-listing.ts';
import { startUp } from './start-up.ts';
import { runSurvey, surveys } from './surveys.ts';
import { zooKeeperListing, zooKeeperQueue } from './zookeeper-listing.ts';
import { liveFailover } from './live-failover.ts';
import { silentMember } from './silent-member.ts';
import { core } from './core.ts';
import { partition } from './partition.ts';
import { leasedQueue, longStatements, ownStatements } from './own-statements.ts';
import { composeStart } from './compose-start.ts';
import { appDirectus, appWagtail } from './app-recordings.ts';
import { incidents } from './incidents.ts';
import { gate } from './gate.ts';
import { orderJobFaulty, orderJobFixed, orderJobParts } from './order-job.ts';

const benches: readonly Bench[] = [
  startUp,
  redisListing,
  redisStuck,
  redisJobs,
  redisCache,
  redisWord,
  redisOneLock,
  redisDistant,
  redisWatch,
  sampleCost,
  recordedListing,
  etcdListing,
  zooKeeperListing,
  zooKeeperQueue,
  sqlListing,
  sqlBlockers,
  sqlClaims,
  incidents,
  serverLogs,
  checkHistories,
  proxies,
  liveFailover,
  silentMember,
  partition,
  core,
  gate,
  orderJobFaulty,
  orderJobFixed,
  orderJobParts,
  composeStart,
  appReuse,
  appSpring,
  appJobs,
  appRequests,
  appSweep,
  appIsolation,
  appWaiter,
  appPeers,
  ownStatements,
  longStatements,
  leasedQueue,
  appLoops,
  appLoad,
  appOperations,
  appBilling,
  appBillingMinute,
  ...wholePrograms,
  appPublisher,
  appKeywords,
  appOrders,
  appOscar,
  appVendure,
  appDirectus,
  appWagtail,
  appUnusedData,
];

const known = [...benches, ...surveys];

const full: Sizes = {
  redisKeys: 1_000_000,
  etcdKeys: 100_000,
  zookeeperLocks: 20_000,
  zookeeperWaiters: 50_000,
  leaseRows: 100_000,
  operations: 1_000_000,
  requests: 3000,
  appWrites: 5000,
};

const usage = `npm run bench -- [NAME…] [--against COMMIT] [--scale F] [--runs N] [--rows REGEX] [--json FILE] [--write]
  --against COMMIT  compare with the build of this commit instead of the peer
  --scale F         fraction of the full sizes, e.g. 0.05 for a quick look (default 1)
  --runs N          how often everything is measured (default 3, or 4 with --against)
  --rows REGEX      only these rows of incidents, such as 'etcd waiters (ls|show)$', or these cases of a survey
  --json FILE       also write the figures there
  --write           write the page of each survey
`;

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      scale: { type: 'string', default: '1' },
      runs: { type: 'string' },
      against: { type: 'string' },
      rows: { type: 'string', default: '' },
      json: { type: 'string' },
      write: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    print(usage + known.map(({ name, about }) => `  ${name.padEnd(12)} ${about}\n`).join(''));
    return;
  }
  const selected = chosen(positionals);
  const selectedSurveys = surveys.filter(({ name }) => positionals.includes(name));
  if (selectedSurveys.length > 0 && values.against !== undefined) {
    throw new UsageError('a survey compares with its known results, and does not take --against', {
      code: 'survey-against',
    });
  }
  // With an even number of runs, each build goes first equally often.
  const defaultRuns = values.against === undefined ? '3' : '4';
  const options: BenchOptions = {
    sizes: scaled(full, positive('--scale', values.scale)),
    runs: Math.ceil(positive('--runs', values.runs ?? defaultRuns)),
    scale: positive('--scale', values.scale),
    rows: new RegExp(values.rows),
    build: workingTree,
    against: values.against === undefined ? undefined : buildOf(values.against, tell),
    tell,
  };
  const rows: Row[] = [];
  for (const bench of selected) rows.push(...(await bench.run(options)));
  if (rows.length > 0) print(toTable(rows, options.against));
  if (values.json !== undefined) writeFileSync(values.json, toJson(rows, options));
  for (const survey of selectedSurveys)
    if (!runSurvey(survey, { rows: values.rows, writesPage: values.write })) process.exitCode = 1;
}

function chosen(names: readonly string[]): readonly Bench[] {
  const strange = names.find((name) => !known.some((bench) => bench.name === name));
  if (strange !== undefined) {
    throw new UsageError(
      `no benchmark "${strange}"; there are: ${known.map((b) => b.name).join(' ')}`,
      { code: 'unknown-benchmark' },
    );
  }
  return names.length === 0 ? benches : benches.filter(({ name }) => names.includes(name));
}

function scaled(sizes: Sizes, scale: number): Sizes {
  const at = (size: number): number => Math.max(1, Math.round(size * scale));
  return {
    redisKeys: at(sizes.redisKeys),
    etcdKeys: at(sizes.etcdKeys),
    zookeeperLocks: at(sizes.zookeeperLocks),
    zookeeperWaiters: at(sizes.zookeeperWaiters),
    leaseRows: at(sizes.leaseRows),
    operations: at(sizes.operations),
    requests: at(sizes.requests),
    appWrites: at(sizes.appWrites),
  };
}

function positive(option: string, text: string): number {
  const value = Number(text);
  if (value > 0) return value;
  throw new UsageError(`${option} requires a number above 0, not "${text}"`, {
    code: 'bad-number',
  });
}

function print(text: string): void {
  process.stdout.write(text);
}

function tell(text: string): void {
  process.stderr.write(`${text}\n`);
}

try {
  await main();
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  tell(`bench: ${error.message}`);
  if (error.hint !== undefined) tell(`  ${error.hint}`);
  process.exitCode = 2;
}
