/** Appends the time of every test file to build/test-times.tsv, and prints the most expensive ones. */
import { appendFileSync, mkdirSync } from 'node:fs';
import type { Reporter, TestModule } from 'vitest/node';

const folder = new URL('../../build/', import.meta.url);
const shownFiles = 10;

function row(module: TestModule) {
  const { duration, collectDuration } = module.diagnostic();
  const { cpuMs = 0 } = module.meta();
  const seconds = [cpuMs, duration + collectDuration].map((ms) => (ms / 1000).toFixed(1));
  return { cpuMs, line: `${[...seconds, module.state(), module.relativeModuleId].join('\t')}\n` };
}

export const timeReporter: Reporter = {
  onTestModuleEnd(module) {
    mkdirSync(folder, { recursive: true });
    appendFileSync(new URL('test-times.tsv', folder), row(module).line);
  },
  onTestRunEnd(modules) {
    const rows = modules.map(row).sort((a, b) => b.cpuMs - a.cpuMs);
    const lines = rows.slice(0, shownFiles).map(({ line }) => line);
    process.stdout.write(`\nCPU s\tWALL s\tRESULT\tFILE\n${lines.join('')}`);
  },
};
