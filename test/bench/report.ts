/** Formats results as a table or JSON. */
import { cpus, release, totalmem, type } from 'node:os';
import type { BenchOptions, Build, Goal, Row } from './bench.ts';

type Column = readonly [heading: string, cell: (row: Row) => string];

const leading: readonly Column[] = [
  ['BENCH', (row) => row.bench],
  ['SUBJECT', (row) => row.subject],
  ['TIME', (row) => duration(row.ms)],
];
const wallRatio: readonly Column[] = [
  ['RATIO', (row) => row.ratio.toFixed(2)],
  ['SPREAD', (row) => spread(row.lowestRatio, row.highestRatio)],
];
const cpu: Column = ['CPU', (row) => duration(row.cpuMs)];
const cpuRatio: Column = ['CPU RATIO', (row) => row.cpuRatio?.toFixed(2) ?? ''];
const peak: Column = ['PEAK', (row) => memory(row.peakMib)];
const target: Column = ['TARGET', goalWords];

const besidePeer: readonly Column[] = [
  ...leading,
  ['PEER', (row) => row.peer],
  ['PEER TIME', (row) => duration(row.peerMs)],
  ['MORE', (row) => duration(row.addedMs)],
  ...wallRatio,
  cpu,
  cpuRatio,
  peak,
  target,
];

function besideBuild({ name }: Build, rows: readonly Row[]): readonly Column[] {
  const hasGoals = rows.some((row) => goalWords(row) !== '');
  return [
    ...leading,
    [name, (row) => duration(row.peerMs)],
    ...wallRatio,
    cpu,
    [name, (row) => duration(row.peerCpuMs)],
    cpuRatio,
    ['SPREAD', (row) => spread(row.lowestCpuRatio, row.highestCpuRatio)],
    peak,
    [name, (row) => memory(row.peerPeakMib)],
    ...(hasGoals ? [target] : []),
  ];
}

function requestColumns(rows: readonly Row[], against: Build | undefined): readonly Column[] {
  if (rows.every(({ requests }) => requests === undefined)) return [];
  return [
    ['REQUESTS', ({ requests }) => String(requests ?? '')],
    [against?.name ?? 'PEER REQUESTS', ({ peerRequests }) => String(peerRequests ?? '')],
  ];
}

/** Formats a space-padded table. Ratios are medians, and the spread is their range. */
export function toTable(rows: readonly Row[], against: Build | undefined): string {
  const columns = [
    ...(against === undefined ? besidePeer : besideBuild(against, rows)),
    ...requestColumns(rows, against),
  ];
  const cells = [
    columns.map(([heading]) => heading),
    ...rows.map((row) => columns.map(([, cell]) => cell(row))),
  ];
  return padded(cells);
}

export function padded(cells: readonly (readonly string[])[]): string {
  const widths = (cells[0] ?? []).map((_, at) =>
    Math.max(...cells.map((row) => row[at]?.length ?? 0)),
  );
  return cells
    .map((row) => row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join('  '))
    .map((line) => `${line.trimEnd()}\n`)
    .join('');
}

function spread(lowest: number | undefined, highest: number | undefined): string {
  if (lowest === undefined || highest === undefined) return '';
  return `${lowest.toFixed(2)}–${highest.toFixed(2)}`;
}

function memory(mib: number | undefined): string {
  return mib === undefined ? '' : `${mib.toFixed(0)} MiB`;
}

function goalWords({ goal, ...measured }: Row): string {
  const limitWords: readonly (readonly [keyof Goal, (limit: number) => string])[] = [
    ['addedMs', (limit) => `${duration(limit)} more`],
    ['ratio', String],
    ['ms', duration],
    ['starts', (limit) => `${limit} starts`],
    ['peakMib', memory],
  ];
  return limitWords
    .flatMap(([key, words]) => {
      const limit = goal[key];
      return limit === undefined ? [] : `≤ ${words(limit)}: ${goalResult(measured[key], limit)}`;
    })
    .join(', ');
}

function goalResult(value: number | undefined, limit: number): string {
  if (value === undefined || Number.isNaN(value)) return 'not measured';
  return value <= limit ? 'met' : 'MISSED';
}

function duration(ms: number | undefined): string {
  if (ms === undefined) return '';
  const size = Math.abs(ms);
  if (size >= 1000) return `${(ms / 1000).toFixed(2)} s`;
  return size >= 10 ? `${ms.toFixed(0)} ms` : `${ms.toFixed(2)} ms`;
}

/** Serializes the rows with the machine details and data sizes. */
export function toJson(rows: readonly Row[], { sizes, runs, against }: BenchOptions): string {
  const machine = {
    cpu: cpus()[0]?.model ?? 'unknown',
    cores: cpus().length,
    memoryMib: Math.round(totalmem() / 1024 ** 2),
    system: `${type()} ${release()}`,
    node: process.version,
  };
  const document = {
    schemaVersion: 1,
    at: new Date().toISOString(),
    machine,
    sizes,
    runs,
    against: against?.name,
    rows,
  };
  return `${JSON.stringify(document, undefined, 2)}\n`;
}
