/** Formats results as a table or JSON. */
import { cpus, release, totalmem, type } from 'node:os';
import type { BenchOptions, Goal, Row } from './bench.ts';

const columns = [
  'BENCH',
  'SUBJECT',
  'TIME',
  'PEER',
  'PEER TIME',
  'MORE',
  'RATIO',
  'SPREAD',
  'CPU',
  'CPU RATIO',
  'PEAK',
  'GOAL',
];

/** Formats a space-padded table. Ratios are medians, and the spread is their range. */
export function toTable(rows: readonly Row[]): string {
  const cells = [columns, ...rows.map(cellsOf)];
  const widths = columns.map((_, at) => Math.max(...cells.map((row) => row[at]?.length ?? 0)));
  return cells
    .map((row) => row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join('  '))
    .map((line) => `${line.trimEnd()}\n`)
    .join('');
}

function cellsOf(row: Row): readonly string[] {
  return [
    row.bench,
    row.subject,
    duration(row.ms),
    row.peer,
    duration(row.peerMs),
    duration(row.addedMs),
    row.ratio.toFixed(2),
    `${row.lowestRatio.toFixed(2)}–${row.highestRatio.toFixed(2)}`,
    row.cpuMs === undefined ? '' : duration(row.cpuMs),
    row.cpuRatio?.toFixed(2) ?? '',
    row.peakMib === undefined ? '' : `${row.peakMib.toFixed(0)} MiB`,
    goalWords(row.goal),
  ];
}

function goalWords({ ratio, peakMib, ms, addedMs }: Goal): string {
  const words = [
    ...(addedMs === undefined ? [] : [`≤ ${duration(addedMs)} more`]),
    ...(ratio === undefined ? [] : [`≤ ${ratio}`]),
    ...(ms === undefined ? [] : [`≤ ${duration(ms)}`]),
    ...(peakMib === undefined ? [] : [`≤ ${peakMib} MiB`]),
  ];
  return words.join(', ');
}

function duration(ms: number): string {
  const size = Math.abs(ms);
  if (size >= 1000) return `${(ms / 1000).toFixed(2)} s`;
  return size >= 10 ? `${ms.toFixed(0)} ms` : `${ms.toFixed(2)} ms`;
}

/** Serializes the rows with the machine details and data sizes. */
export function toJson(rows: readonly Row[], { sizes, runs }: BenchOptions): string {
  const [cpu] = cpus();
  const machine = {
    cpu: cpu?.model ?? 'unknown',
    cores: cpus().length,
    memoryMib: Math.round(totalmem() / 1024 ** 2),
    system: `${type()} ${release()}`,
    node: process.version,
  };
  const document = { schemaVersion: 1, at: new Date().toISOString(), machine, sizes, runs, rows };
  return `${JSON.stringify(document, undefined, 2)}\n`;
}
