import { fileURLToPath } from 'node:url';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { timeReporter } from './helpers/time-reporter.ts';

const unit = 'test/unit/**/*.test.ts';
const race = 'test/contract/**/*race.test.ts';
const full = 'test/**/*.full.test.ts';
const slow = 'test/**/*.slow.test.ts';
const soak = 'test/soak/**/*.test.ts';
const survey = 'test/bench/surveys/*.survey.ts';
const seed = 'test/helpers/seed-properties.ts';
/** These have short leases, so each needs a core of its own. */
const serial = 'test/**/{scenarios,documents,compose}.full.test.ts';

const slowFiles =
  /liveness|-backend|real-clients|topolog|systems\/.*protocol|sql\/effects\.|\/test\/(?:compat\/|e2e\/(?:app\/|install\/|run\.|partition\.|live-|sql\.))/;

/** Starts slow files first, so that none runs alone at the end. Vitest itself sorts by file size. */
class SlowFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (slowFiles.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

type ProjectOptions = NonNullable<TestProjectInlineConfiguration['test']>;

/** Projects run in this order, so that CPU-bound tests do not delay tests that hold short leases. */
const projects: readonly ProjectOptions[] = [
  { name: 'unit', include: [unit], exclude: [full], maxWorkers: 2, setupFiles: [seed] },
  { name: 'race', include: [race], maxWorkers: 3 },
  { name: 'integration', include: ['test/**/*.test.ts'], exclude: [unit, race, full, slow, soak] },
  { name: 'full', include: [full], exclude: [serial, soak], testTimeout: 300_000 },
  { name: 'serial', include: [serial], testTimeout: 300_000, maxWorkers: 2 },
  { name: 'slow', include: [slow], testTimeout: 300_000, maxWorkers: 2 },
  {
    name: 'soak',
    include: [soak],
    testTimeout: 1_200_000,
    maxWorkers: 2,
    setupFiles: [seed],
    isolate: true,
  },
  { name: 'survey', include: [survey], testTimeout: 1_200_000, isolate: true },
];

export default defineConfig({
  test: {
    root: fileURLToPath(new URL('..', import.meta.url)),
    globalSetup: ['test/helpers/global-setup.ts'],
    setupFiles: ['test/helpers/each-file.ts'],
    reporters: ['default', timeReporter],
    // Many tests wait for leases to expire, so fewer workers would leave two cores idle at times.
    maxWorkers: 4,
    // Tests leave no global state changed, so each worker loads the sources only once.
    isolate: false,
    // Otherwise, each project and each run compiles the sources again.
    experimental: { fsModuleCache: true },
    sequence: { sequencer: SlowFilesFirst },
    testTimeout: 120_000,
    hookTimeout: 120_000,
    projects: projects.map((options, index) => ({
      extends: true,
      test: { ...options, sequence: { groupOrder: index + 1 } },
    })),
  },
});
