/**
 * Bundles the TypeScript sources into dist/. Node spends most of a short command resolving and
 * loading modules, so fewer files make every command and worker start faster.
 */
import { readFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { build } from 'rolldown';

/** A file with such a name is started as a process, and keeps its path in dist/. */
const programName = /\bmain\.ts$/;

/** The programs in test/fixtures import these modules from dist/. */
const importableModules = [
  'src/chaos/drivers/live.ts',
  'src/chaos/store/run-folder.ts',
  'src/chaos/run/runner.ts',
  'src/chaos/scenario/schema.ts',
  'src/history/invariants/registry.ts',
  'src/systems/registry.ts',
  'src/lab/kill.ts',
  'src/lab/start-lab.ts',
];

const moduleName = (file) => relative('src', file).replace(/\.ts$/, '');

/** Makes `import.meta.url` in src/a/b.ts mean dist/a/b.js, whichever chunk contains the code. */
const preserveModuleUrls = {
  name: 'preserve-module-urls',
  transform: {
    filter: { id: /\.ts$/, code: 'import.meta.url' },
    handler: (code, file) =>
      code.replaceAll(
        'import.meta.url',
        `new URL('__DIST__/${moduleName(file)}.js', import.meta.url).href`,
      ),
  },
  renderChunk: (code, { fileName }) =>
    code.replaceAll('__DIST__', relative(dirname(fileName), '.') || '.'),
};

/** Dependencies stay in node_modules, where users can audit, override and update them. */
function externalPackages() {
  const { dependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
  return Object.keys(dependencies).map((name) => new RegExp(`^${name}(?:/|$)`));
}

/** @param {string[]} sourceFiles every file in src/, relative to the working directory */
export async function bundle(sourceFiles) {
  const entries = [...sourceFiles.filter((file) => programName.test(file)), ...importableModules];
  await build({
    input: Object.fromEntries(entries.map((file) => [moduleName(file), file])),
    platform: 'node',
    external: externalPackages(),
    plugins: [preserveModuleUrls],
    preserveEntrySignatures: 'strict',
    transform: { target: 'node20' },
    checks: { pluginTimings: false },
    output: { dir: 'dist', chunkFileNames: 'chunks/[name]-[hash].js', keepNames: true },
  });
}
