/** Imports go from earlier layers to later ones, and never between folders of one layer. */
const layers = [
  ['cli'],
  ['systems'],
  ['inspect', 'audit', 'app-test', 'scenario-run'],
  ['services'],
  ['locks', 'chaos'],
  ['history', 'proxy', 'lab', 'reports'],
  ['platform'],
  ['domain'],
];

/** The same inside a folder. Its own files, which no subfolder imports, come first. */
const subfolders = {
  'app-test': [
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
    'lock',
    'traffic',
    'testbed',
    'file',
    'verdict',
    'record',
  ],
  chaos: ['shards', 'store', 'server-faults', 'live', 'drivers', 'recovery', 'protocol'],
  'scenario-run': ['engine', 'plan', 'file', 'work', 'faults', 'workers', 'resource'],
};

const rule = (name, from, to) => ({ name, severity: 'error', from, to });
const inFolders = (folders) => `^src/(${folders.join('|')})/`;

const layerRules = layers.flatMap((folders, index) =>
  folders.map((folder) =>
    rule(
      `${folder}-imports-later-layers`,
      { path: inFolders([folder]) },
      { path: '^src/', pathNot: inFolders([folder, ...layers.slice(index + 1).flat()]) },
    ),
  ),
);

const subfolderRules = Object.entries(subfolders).flatMap(([parent, names]) => {
  const folders = names.map((name) => `${parent}/${name}`);
  return folders.map((folder, index) =>
    rule(
      `${parent}-${names[index]}-imports-later-folders`,
      { path: inFolders([folder]) },
      { path: inFolders([parent]), pathNot: inFolders(folders.slice(index)) },
    ),
  );
});

const conventions = '^src/(locks|systems/.+)/conventions/';
/** These parse the conventions file, and so use its schema library. */
const conventionSyntax = '/conventions/(catalog|custom/entry|jobs/syntax)[.]ts$';

/** The only callers of the engines. Each calls `checkWrites` first. */
const checkedCommands = '^src/cli/commands/(run|test)/run[.]ts$';

/** Each module that runs the user's steps, statements or program, and who may import it. */
const waysToWrite = {
  'scenario-run/execute-run': [checkedCommands],
  'scenario-run/engine/(runner|rehearsal|shrink-run)': [checkedCommands, '^src/scenario-run/'],
  'scenario-run/work/.+': ['^src/scenario-run/'],
  'app-test/sweep/runner': [checkedCommands],
  'app-test/engine/.+': ['^src/app-test/'],
  'app-test/engine/setup-steps': ['^src/app-test/engine/reset[.]ts$'],
  'app-test/testbed/(testbed|servers)': ['^src/app-test/'],
  // Detection uses only temporary servers.
  'app-test/detect/session': ['^src/app-test/detect/', '^src/cli/commands/test/detect[.]ts$'],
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
      to: { path: '^src/cli/commands/run/write-check[.]ts$' },
    },
  ],
  forbidden: [
    rule('no-circular', {}, { circular: true }),
    ...layerRules,
    ...subfolderRules,
    ...writeRules,
    rule(
      'only-cli-imports-the-registry',
      { pathNot: '^src/cli/' },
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
    rule(
      'systems-do-not-import-their-users',
      { path: '^src/systems/' },
      { path: inFolders(['app-test', 'scenario-run', 'inspect']) },
    ),
    rule(
      'lock-clients-load-in-client',
      { pathNot: '^src/systems/.+/client/' },
      {
        path: 'node_modules/(ioredis|etcd3|node-zookeeper-client|pg|mysql2)/',
        dependencyTypesNot: ['type-only'],
      },
    ),
    rule(
      'domain-is-pure',
      { path: '^src/domain/' },
      { pathNot: ['^src/domain/', 'node_modules/fastest-levenshtein/'] },
    ),
    rule(
      'conventions-are-pure',
      { path: conventions, pathNot: conventionSyntax },
      { pathNot: [conventions, '^src/domain/'] },
    ),
    rule(
      'invariants-are-pure',
      { path: '^src/scenario-run/invariants/' },
      { pathNot: inFolders(['history/invariants', 'history/model', 'domain']) },
    ),
    rule(
      'verdicts-are-pure',
      { path: '^src/app-test/(verdict|record)/' },
      {
        pathNot: [
          inFolders(['app-test/verdict', 'app-test/record', 'domain']),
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
