/**
 * Bundles the TypeScript sources into dist/. Node spends most of a short command resolving and
 * loading modules, so fewer files make every command and worker start faster.
 */
import { readFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { build } from 'rolldown';

/** A file with such a name is started as a process, and keeps its path in dist/. */
const programName = /\bmain\.ts$/;

/** The programs in test/fixtures import these modules from dist/. */
const importableModules = [
  'src/chaos/drivers/live.ts',
  'src/chaos/store/run-folder.ts',
  'src/scenario-run/engine/runner.ts',
  'src/scenario-run/file/schema.ts',
  'src/scenario-run/invariants/registry.ts',
  'src/systems/registry.ts',
  'src/scenario-run/commands/catalog.ts',
  'src/chaos/lab/kill.ts',
  'src/chaos/lab/start-lab.ts',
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

/**
 * Loads built-in modules and these packages with require(). An import makes Node scan CommonJS
 * sources for their exports and load every lazy part of a built-in module. zod is listed so that a
 * process has one copy of it: base/platform/lazy-schema.ts requires it.
 */
const requiredImport =
  /^import (\{[^}]*\}|\w+) from ("(?:node:(?!module")[\w/]+|@ioredis\/commands|commander|pg|yaml|zod|cluster-key-slot|fastest-levenshtein)");$/gm;
const requireCommonJs = {
  name: 'require-commonjs',
  renderChunk(code) {
    const changed = code.replace(
      requiredImport,
      (_, names, source) => `const ${names.replaceAll(' as ', ': ')} = __load(${source});`,
    );
    if (changed === code) return null;
    return `import { createRequire as __createRequire } from "node:module";
const __load = __createRequire(import.meta.url);
${changed}`;
  },
};

const lsCommand = ['src/main/program.ts', 'src/on-call/commands/ls/command.ts'];
const lsRun = ['src/on-call/commands/ls/run.ts'];
const redisBackend = ['src/systems/redis/backend/open.ts'];

/**
 * Automatic splitting spreads `ls` over about 70 files. Each of these chunks takes the modules that
 * its roots import statically and that no earlier chunk has, so it imports only earlier chunks.
 */
const sharedChunks = [
  {
    name: 'core',
    roots: [...lsCommand, ...lsRun, ...redisBackend],
    only: /^src\/(?:base\/domain|locks\/model)\//,
  },
  { name: 'systems', roots: ['src/systems/registry.ts'] },
  { name: 'cli', roots: lsCommand },
  { name: 'locks', roots: redisBackend, only: /^src\/locks\// },
  { name: 'listing', roots: lsRun },
];

/** Returns a function that names the chunk of a module, or null for automatic splitting. */
function chunkNamer() {
  let names;
  return (id, graph) => (names ??= assignChunks(graph)).get(id) ?? null;
}

function assignChunks(graph) {
  const names = new Map();
  for (const { name, roots, only = /^src\// } of sharedChunks) {
    const reached = staticImports(
      graph,
      roots.map((file) => resolve(file)),
    );
    const wanted = reached.filter((id) => only.test(relative('.', id)));
    for (const id of staticImports(graph, wanted)) if (!names.has(id)) names.set(id, name);
  }
  return names;
}

function staticImports(graph, roots) {
  const found = new Set(roots);
  for (const id of found) {
    for (const imported of graph.getModuleInfo(id)?.importedIds ?? []) found.add(imported);
  }
  return [...found];
}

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
    plugins: [preserveModuleUrls, requireCommonJs],
    preserveEntrySignatures: 'allow-extension',
    transform: { target: 'node20' },
    checks: { pluginTimings: false, ineffectiveDynamicImport: false },
    output: {
      dir: 'dist',
      chunkFileNames: 'chunks/[name]-[hash].js',
      keepNames: true,
      comments: false,
      codeSplitting: { includeDependenciesRecursively: false, groups: [{ name: chunkNamer() }] },
    },
  });
}
