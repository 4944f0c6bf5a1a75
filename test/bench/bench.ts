/**
 * Benchmark harness. Subjects and their peer run alternately on one machine, so background load
 * affects them equally. Only the ratios are meaningful.
 */

export interface Sizes {
  /** Number of Redis strings. Two hashes are added per hundred. */
  readonly redisKeys: number;
  readonly etcdKeys: number;
  readonly leaseRows: number;
  /** Lock parents on ZooKeeper, three contenders each. */
  readonly zookeeperLocks: number;
  /** Waiters of one lock. */
  readonly zookeeperWaiters: number;
  /** Operations in the checked history. Each has an invocation and a completion. */
  readonly operations: number;
  /** Requests through a proxy, one after another. */
  readonly requests: number;
  /** Redis writes of a tested job. */
  readonly appWrites: number;
}

/** A built fencepost. */
export interface Build {
  readonly name: string;
  /** The path of its bin/fencepost.js. */
  readonly program: string;
}

export interface BenchOptions {
  readonly sizes: Sizes;
  /** Number of times to repeat each measurement. */
  readonly runs: number;
  readonly build: Build;
  /** The build that replaces the peers. */
  readonly against: Build | undefined;
  /** The factor by which `sizes` differ from the full sizes. */
  readonly scale: number;
  /** Selects rows of a benchmark that prints its own table. */
  readonly rows: RegExp;
  /** Reports progress. */
  readonly tell: (text: string) => void;
}

/** One measurement: a program run, or a quantile of many requests. */
export interface Sample {
  readonly ms: number;
  /** Processor time of the program alone; steadier than `ms` on a busy machine. */
  readonly cpuMs?: number | undefined;
  /** Peak resident memory in MiB, if measured. */
  readonly peakMib?: number | undefined;
  readonly outputBytes?: number | undefined;
  /** Starts of the tested program, if counted. */
  readonly starts?: number | undefined;
  /** Requests to the server, if counted. */
  readonly requests?: number | undefined;
}

export interface Contestant {
  readonly name: string;
  /** Design goal, printed next to the result. */
  readonly goal?: Goal;
  /** It imports the current sources instead of running the build. */
  readonly ignoresBuild?: true;
  measure(build: Build): Promise<Sample>;
}

export interface Goal {
  readonly ratio?: number;
  readonly peakMib?: number;
  readonly ms?: number;
  readonly starts?: number;
  /** Overhead relative to the peer. */
  readonly addedMs?: number;
}

/** Medians over the runs. */
export interface Row {
  readonly bench: string;
  readonly subject: string;
  readonly peer: string;
  readonly ms: number;
  readonly peerMs: number;
  /** Median per-run overhead relative to the peer. */
  readonly addedMs: number;
  /** Median of the per-run ratios. */
  readonly ratio: number;
  readonly lowestRatio: number;
  readonly highestRatio: number;
  /** Median CPU time, if measured. */
  readonly cpuMs: number | undefined;
  readonly peerCpuMs: number | undefined;
  /** Median of the ratios of processor time to the peer's. */
  readonly cpuRatio: number | undefined;
  readonly lowestCpuRatio: number | undefined;
  readonly highestCpuRatio: number | undefined;
  /** The highest of all runs. */
  readonly peakMib: number | undefined;
  readonly peerPeakMib: number | undefined;
  /** The highest of all runs, if counted. */
  readonly starts?: number | undefined;
  readonly requests?: number | undefined;
  readonly peerRequests?: number | undefined;
  readonly goal: Goal;
}

export interface Bench {
  readonly name: string;
  /** One sentence for `--help`. */
  readonly about: string;
  run(options: BenchOptions): Promise<readonly Row[]>;
}

type Comparison = Omit<BenchOptions, 'sizes' | 'scale' | 'rows'>;

/**
 * Measures the peer and the subjects alternately, `runs` times. With `against`, the peer of each
 * subject is the same subject on that build.
 */
export async function compare(
  bench: string,
  peer: Contestant,
  subjects: readonly Contestant[],
  options: Comparison,
): Promise<readonly Row[]> {
  const { runs, build, against, tell } = options;
  if (against !== undefined) return compareBuilds(bench, subjects, against, options);
  const peerSamples: Sample[] = [];
  const measured = subjects.map((subject) => ({ subject, samples: new Array<Sample>() }));
  for (let run = 1; run <= runs; run += 1) {
    tell(`${bench}: run ${run} of ${runs}`);
    peerSamples.push(await peer.measure(build));
    for (const { subject, samples } of measured) samples.push(await subject.measure(build));
  }
  return measured.map(({ subject, samples }) =>
    toRow(bench, peer.name, peerSamples, subject, samples),
  );
}

async function compareBuilds(
  bench: string,
  subjects: readonly Contestant[],
  against: Build,
  { runs, build, tell }: Comparison,
): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const subject of subjects) {
    if (subject.ignoresBuild === true) {
      tell(
        `${bench}: "${subject.name}" is left out, because it does not run the fencepost command`,
      );
      continue;
    }
    // The first run after the setup is slower: caches are cold, and a JVM has not compiled its code.
    if (rows.length === 0) await subject.measure(against);
    const ours = { build, samples: new Array<Sample>() };
    const theirs = { build: against, samples: new Array<Sample>() };
    for (let run = 1; run <= runs; run += 1) {
      tell(`${bench}, ${subject.name}: run ${run} of ${runs}`);
      for (const side of run % 2 === 1 ? [ours, theirs] : [theirs, ours]) {
        side.samples.push(await subject.measure(side.build));
      }
    }
    // The goals refer to the usual peer.
    rows.push({ ...toRow(bench, against.name, theirs.samples, subject, ours.samples), goal: {} });
  }
  return rows;
}

function toRow(
  bench: string,
  peer: string,
  peerSamples: readonly Sample[],
  subject: Contestant,
  samples: readonly Sample[],
): Row {
  const ratiosOf = (key: 'ms' | 'cpuMs'): readonly number[] =>
    samples.map((sample, run) => (sample[key] ?? NaN) / (peerSamples[run]?.[key] ?? NaN));
  const ratios = ratiosOf('ms');
  const cpuRatios = ratiosOf('cpuMs').filter(Number.isFinite);
  const added = samples.map(({ ms }, run) => ms - (peerSamples[run]?.ms ?? NaN));
  const cpuOf = (of: readonly Sample[]): number | undefined =>
    ifAny(
      of.flatMap(({ cpuMs }) => cpuMs ?? []),
      median,
    );
  const peakOf = (of: readonly Sample[]): number | undefined =>
    ifAny(
      of.flatMap(({ peakMib }) => peakMib ?? []),
      highest,
    );
  const requestsOf = (of: readonly Sample[]): number | undefined =>
    ifAny(
      of.flatMap(({ requests }) => requests ?? []),
      highest,
    );
  return {
    bench,
    subject: subject.name,
    peer,
    ms: median(samples.map(({ ms }) => ms)),
    peerMs: median(peerSamples.map(({ ms }) => ms)),
    addedMs: median(added),
    ratio: median(ratios),
    lowestRatio: lowest(ratios),
    highestRatio: highest(ratios),
    cpuMs: cpuOf(samples),
    peerCpuMs: cpuOf(peerSamples),
    cpuRatio: ifAny(cpuRatios, median),
    lowestCpuRatio: ifAny(cpuRatios, lowest),
    highestCpuRatio: ifAny(cpuRatios, highest),
    peakMib: peakOf(samples),
    peerPeakMib: peakOf(peerSamples),
    starts: ifAny(
      samples.flatMap(({ starts }) => starts ?? []),
      highest,
    ),
    requests: requestsOf(samples),
    peerRequests: requestsOf(peerSamples),
    goal: subject.goal ?? {},
  };
}

type Statistic = (values: readonly number[]) => number;

const lowest: Statistic = (values) => Math.min(...values);
const highest: Statistic = (values) => Math.max(...values);

function ifAny(values: readonly number[], statistic: Statistic): number | undefined {
  return values.length === 0 ? undefined : statistic(values);
}

/** Returns the middle value, or the mean of the two middle values. */
export function median(values: readonly number[]): number {
  const upper = [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN;
  return (quantile(values, 0.5) + upper) / 2;
}

/** The smallest value that at least `share` of the values do not exceed. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? NaN;
}
