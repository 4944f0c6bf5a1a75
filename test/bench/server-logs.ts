/**
 * Benchmarks `history --server-log` against the tool with which each server reads its own log.
 * The logs have only lock traffic, whose small records cost the most for each byte.
 */
import { randomUUID } from 'node:crypto';
import { closeSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findZooKeeperJars } from '../../src/systems/zookeeper/lab/program.ts';
import { resp, txn, txnLogHeader, txnRecord } from '../helpers/server-log-bytes.ts';
import { compare, type Bench, type BenchOptions, type Row } from './bench.ts';
import { fencepost, measure, type ProgramRun } from './child.ts';

const fullBytes = 1e9;
const locks = 100;
const peakMib = 150;
const startMs = 1_800_000_000_000;

interface LogCase {
  readonly system: string;
  readonly fileName: string;
  readonly lock: string;
  readonly header: Buffer;
  /** The records of one hold. */
  hold(index: number): Buffer;
  readonly peer: string;
  peerRun(file: string): ProgramRun;
  readonly ratio: number;
}

const redis: LogCase = {
  system: 'Redis',
  fileName: 'appendonly.aof',
  lock: 'lock:order:42',
  header: Buffer.from(resp('SELECT', 0)),
  hold(index) {
    const [key, nowMs] = [`lock:order:${index % locks}`, startMs + index];
    const commands = [
      index % 1000 === 0 ? `#TS:${nowMs / 1000}\r\n` : '',
      resp('MULTI'),
      resp('SET', key, randomUUID(), 'PXAT', nowMs + 30_000),
      resp('INCR', `fence:order:${index % locks}`),
      resp('EXEC'),
      resp('PEXPIREAT', key, nowMs + 30_001),
      resp('DEL', key),
    ];
    return Buffer.from(commands.join(''));
  },
  peer: 'redis-check-aof',
  peerRun: (file) => ({ file: 'redis-check-aof', args: [file] }),
  ratio: 2,
};

const zookeeper: LogCase = {
  system: 'ZooKeeper',
  fileName: 'log.1',
  lock: '/locks/order-42',
  header: txnLogHeader,
  hold(index) {
    const sequence = String(Math.floor(index / locks)).padStart(10, '0');
    const path = `/locks/order-${index % locks}/_c_${randomUUID()}-lock-${sequence}`;
    const header = { sessionId: 1 + (index % 7), cxid: index, timeMs: startMs + index };
    return Buffer.concat([
      txnRecord({ ...header, zxid: 2 * index + 1 }, txn.create(path, '10.0.0.7')),
      txnRecord({ ...header, zxid: 2 * index + 2 }, txn.delete(path)),
    ]);
  },
  peer: 'TxnLogToolkit',
  peerRun(file) {
    const classPath = findZooKeeperJars(process.env)?.classPath ?? '';
    const java = [
      'java',
      '-cp',
      classPath,
      'org.apache.zookeeper.server.persistence.TxnLogToolkit',
    ];
    // It prints every record, which a pipe would slow down.
    return { file: 'sh', args: ['-c', 'exec "$@" >/dev/null', 'sh', ...java, file] };
  },
  ratio: 0.5,
};

export const serverLogs: Bench = {
  name: 'server-log',
  about: 'history from a log of 1 GB, beside redis-check-aof and TxnLogToolkit',
  async run(options) {
    const rows: Row[] = [];
    for (const one of [redis, zookeeper].filter(({ system }) => options.rows.test(system))) {
      const folder = mkdtempSync(join(tmpdir(), 'fencepost-bench-'));
      try {
        rows.push(...(await measureCase(one, join(folder, one.fileName), options)));
      } finally {
        rmSync(folder, { recursive: true, force: true });
      }
    }
    return rows;
  },
};

function measureCase(one: LogCase, file: string, options: BenchOptions): Promise<readonly Row[]> {
  options.tell(`server-log: writing a log of ${one.system}`);
  const grants = Math.floor(writeLog(one, file, fullBytes * options.scale) / locks);
  const args = ['history', one.lock, '--server-log', file];
  return compare(
    `server-log, ${one.system}`,
    { name: one.peer, measure: () => measure(one.peerRun(file)) },
    [
      {
        name: `${grants} grants`,
        goal: { ratio: one.ratio, peakMib },
        measure: (build) => measure(fencepost(build, args, Math.min(grants, 1000))),
      },
    ],
    options,
  );
}

/** Returns the number of holds. */
function writeLog(one: LogCase, file: string, sizeBytes: number): number {
  const descriptor = openSync(file, 'w');
  let holds = 0;
  for (let written = writeSync(descriptor, one.header); written < sizeBytes;) {
    const batch = Array.from({ length: 1000 }, () => one.hold(holds++));
    written += writeSync(descriptor, Buffer.concat(batch));
  }
  closeSync(descriptor);
  return holds;
}
