import { fileURLToPath } from 'node:url';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';

const unit = 'test/unit/**/*.test.ts';
const race = 'test/contract/**/*race.test.ts';
const full = 'test/**/*.full.test.ts';
const soak = 'test/soak/**/*.test.ts';

type ProjectOptions = NonNullable<TestProjectInlineConfiguration['test']>;

/** Projects run in this order, so that CPU-bound tests do not delay tests that hold short leases. */
const projects: readonly ProjectOptions[] = [
  // Unit tests change no global state, so each worker loads the sources only once.
  {
    name: 'unit',
    include: [unit],
    exclude: [full],
    isolate: false,
    maxWorkers: 2,
    setupFiles: ['test/helpers/seed-properties.ts'],
  },
  { name: 'race', include: [race] },
  { name: 'integration', include: ['test/**/*.test.ts'], exclude: [unit, race, full, soak] },
  { name: 'full', include: [full], exclude: [soak], testTimeout: 300_000 },
  { name: 'soak', include: [soak], testTimeout: 1_800_000, maxWorkers: 1 },
];

export default defineConfig({
  test: {
    root: fileURLToPath(new URL('..', import.meta.url)),
    globalSetup: ['test/helpers/global-setup.ts'],
    maxWorkers: 3,
    testTimeout: 120_000,
    hookTimeout: 120_000,
    projects: projects.map((options, index) => ({
      extends: true,
      test: { ...options, sequence: { groupOrder: index + 1 } },
    })),
  },
});
