const { readdirSync } = require('node:fs');
const { join } = require('node:path');

/** Imports go from earlier layers to later ones, and never between folders of one layer. */
const layers = [
  ['main'],
  ['release-gate'],
  ['on-call', 'scenario-run', 'app-test'],
  ['cli'],
  ['systems'],
  ['chaos'],
  ['locks'],
  ['base'],
];

/** Stands for the files of a folder that its order does not name. */
const ownFiles = '.';

/** An adapter has only some of these parts. */
const adapterOrder = [
  'system.ts',
  'chaos.ts',
  'mysql',
  'postgres',
  'audit',
  'lab',
  'faults',
  'protocols',
  'resource',
  'app',
  'server-log',
  'backend',
  'statements',
  'lock-reader.ts',
  'client',
  'conventions',
  ownFiles,
];
const adapters = subfoldersOf('systems')
  .concat('sql/postgres', 'sql/mysql')
  .map((name) => `systems/${name}`);

/** The same inside a folder. */
const innerOrders = {
  main: ['entry', ownFiles, 'commands'],
  'release-gate': ['commands', 'file', 'checklist', 'audit', 'reports', 'model'],
  'on-call': [
    'commands',
    'live-view',
    'triage',
    'release',
    'lock-history',
    'metrics',
    'recordings',
    'watch',
    'sightings',
    'release-log',
    'captures',
    'jobs',
    'reports',
  ],
  'scenario-run': [
    'commands',
    ownFiles,
    'engine',
    'plan',
    'file',
    'work',
    'faults',
    'workers',
    'resource',
    'timeline',
    'invariants',
    'reports',
  ],
  'app-test': [
    'commands',
    'detect',
    'sweep',
    'baseline',
    'reuse',
    'engine',
    'explain',
    'locate',
    'strategies',
    'unit',
    'instance',
    'network',
    'lock',
    'traffic',
    'testbed',
    'own-keys',
    'file',
    'verdict',
    'record',
    'reports',
  ],
  cli: ['runs', ownFiles, 'config'],
  ...Object.fromEntries(adapters.map((adapter) => [adapter, adapterOrder])),
  chaos: [
    'services',
    ownFiles,
    'shards',
    'store',
    'server-faults',
    'live',
    'drivers',
    'recovery',
    'network',
    'lab',
    'protocol',
    'proxy',
    'reports',
    'result',
    'model',
    'fault-table',
  ],
  locks: ['audit', 'server-log', ownFiles, 'conventions', 'history', 'model'],
  base: ['reports', 'platform', 'domain'],
};

/** These have no I/O, and import only one another. */
const pureFolders = [
  'base/domain',
  'locks/model',
  'chaos/(result|model|fault-table)',
  'release-gate/model',
];

function subfoldersOf(folder) {
  return readdirSync(join(__dirname, '../src', folder), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name);
}

const rule = (name, from, to) => ({ name, severity: 'error', from, to });
const inFolders = (folders) => `^src/(${folders.join('|')})/`;

/** A folder without a place in the order would escape every rule. */
function requirePlaces(parent, order) {
  const unplaced = subfoldersOf(parent).find((name) => !order.includes(name));
  if (unplaced === undefined) return;
  throw new Error(`Add ${join('src', parent, unplaced)} to its order in test/imports.config.cjs.`);
}

requirePlaces('.', layers.flat());
for (const [parent, order] of Object.entries(innerOrders)) requirePlaces(parent, order);

const layerRules = layers.flatMap((folders, index) =>
  folders.map((folder) =>
    rule(
      `${folder}-imports-later-layers`,
      { path: inFolders([folder]) },
      { path: '^src/', pathNot: inFolders([folder, ...layers.slice(index + 1).flat()]) },
    ),
  ),
);

function partPattern(parent, order, part) {
  const isFile = (name) => name.endsWith('.ts');
  if (isFile(part)) return `^src/${parent}/${part}$`;
  if (part !== ownFiles) return `^src/${parent}/${part}/`;
  const named = order.filter(isFile).map((name) => `(?!${name}$)`);
  return `^src/${parent}/${named.join('')}[^/]+$`;
}

const innerRules = Object.entries(innerOrders).flatMap(([parent, order]) => {
  const patterns = order.map((part) => partPattern(parent, order, part));
  return order.map((part, index) =>
    rule(
      `${parent}/${part}-imports-later-parts`,
      { path: patterns[index] },
      { path: inFolders([parent]), pathNot: patterns.slice(index) },
    ),
  );
});

const conventions = '^src/(locks|systems/.+)/conventions/';
/** These parse the conventions file, and so use its schema library. */
const conventionSyntax = '/conventions/(catalog|custom/entry|jobs/syntax)[.]ts$';

/** The only callers of the engines. Each calls `checkWrites` first. */
const checkedCommands = '^src/(scenario-run/commands/run|app-test/commands/test)/run[.]ts$';

const belowCommandsOf = (use) => `^src/${use}/(?!commands/)`;

/** Each module that runs the user's steps, statements or program, and who may import it. */
const waysToWrite = {
  'scenario-run/execute-run': [checkedCommands],
  'scenario-run/engine/(runner|rehearsal|shrink-run)': [
    checkedCommands,
    belowCommandsOf('scenario-run'),
  ],
  'scenario-run/work/.+': [belowCommandsOf('scenario-run')],
  'app-test/sweep/runner': [checkedCommands],
  'app-test/engine/.+': [belowCommandsOf('app-test')],
  'app-test/engine/setup-steps': ['^src/app-test/engine/reset[.]ts$'],
  'app-test/testbed/(testbed|servers)': [belowCommandsOf('app-test')],
  // Detection uses only temporary servers.
  'app-test/detect/session': ['^src/app-test/detect/', '^src/app-test/commands/test/detect[.]ts$'],
};

const writeRules = Object.entries(waysToWrite).map(([module, importers]) =>
  rule(
    'writes-follow-the-write-check',
    { pathNot: importers },
    { path: `^src/${module}[.]ts$`, dependencyTypesNot: ['type-only'] },
  ),
);

module.exports = {
  required: [
    {
      name: 'commands-check-their-writes',
      severity: 'error',
      module: { path: checkedCommands },
      to: { path: '^src/cli/runs/write-check[.]ts$' },
    },
  ],
  forbidden: [
    rule('no-circular', {}, { circular: true }),
    ...layerRules,
    ...innerRules,
    ...writeRules,
    rule(
      'only-commands-import-the-registry',
      {
        pathNot: inFolders([
          'main',
          'cli',
          '[^/]+/commands',
          'release-gate/file',
          'app-test/detect',
        ]),
      },
      { path: '^src/systems/registry[.]ts$' },
    ),
    rule(
      'only-the-registry-imports-a-system',
      { pathNot: '^src/systems/(registry[.]ts$|[^/]+/)' },
      { path: '^src/systems/[^/]+/' },
    ),
    rule(
      'no-system-imports-another',
      { path: '^src/systems/([^/]+)/' },
      { path: '^src/systems/[^/]+/', pathNot: '^src/systems/$1/' },
    ),
    rule('on-call-injects-no-fault', { path: '^src/on-call/' }, { path: '^src/chaos/' }),
    rule(
      'lock-clients-load-in-client',
      { pathNot: '^src/systems/.+/client/' },
      {
        path: 'node_modules/(ioredis|etcd3|node-zookeeper-client|pg|mysql2)/',
        dependencyTypesNot: ['type-only'],
      },
    ),
    rule(
      'models-are-pure',
      { path: inFolders(pureFolders) },
      { pathNot: [inFolders(pureFolders), 'node_modules/(fastest-levenshtein|p-timeout)/'] },
    ),
    rule(
      'conventions-are-pure',
      { path: conventions, pathNot: conventionSyntax },
      { pathNot: [conventions, inFolders(pureFolders)] },
    ),
    rule(
      'invariants-are-pure',
      { path: '^src/scenario-run/invariants/' },
      { pathNot: inFolders(['scenario-run/invariants', 'locks/history/model', ...pureFolders]) },
    ),
    rule(
      'verdicts-are-pure',
      { path: '^src/app-test/(verdict|record)/' },
      {
        pathNot: [
          inFolders(['app-test/verdict', 'app-test/record', ...pureFolders]),
          '^src/chaos/proxy/(facts|mask|wire)[.]ts$',
          '^crypto$',
        ],
      },
    ),
    rule(
      'server-commands-stay-behind-the-driver',
      { pathNot: '^src/chaos/(drivers/live|heal-servers)[.]ts$' },
      { path: '^src/chaos/drivers/run-command[.]ts$' },
    ),
    rule(
      'faults-start-no-process',
      { path: '^src/(chaos/server-faults|systems/[^/]+/faults)/' },
      { path: '^child_process$' },
    ),
    rule('no-dev-package-in-src', { path: '^src' }, { dependencyTypes: ['npm-dev'] }),
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^dist/' },
    tsConfig: { fileName: 'tsconfig.json' },
    tsPreCompilationDeps: true,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default'],
    },
  },
};
