/**
 * Static checks of the README and docs/: code blocks, example files, links and option names.
 */
import { withUsualSpellings } from '../../src/app-test/file/spellings.ts';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { z } from 'zod';
import { allChecks, suites } from '../helpers/audit-checks.ts';
import { appShape } from '../../src/app-test/file/schema.ts';
import { parseScenario } from '../../src/scenario-run/file/schema.ts';
import { invariantLevels } from '../../src/scenario-run/invariants/registry.ts';
import { parseContexts } from '../../src/cli/config/contexts-schema.ts';
import { parseConventions } from '../../src/cli/config/conventions-schema.ts';
import { parseProfile } from '../../src/release-gate/file/profile-schema.ts';
import { parseWaivers } from '../../src/release-gate/file/waivers-schema.ts';
import { filesBelow } from '../helpers/declarations.ts';
import { blocksOf, textOf } from '../helpers/documents.ts';
import { pages } from '../helpers/pages.ts';
import { conventionCatalogs, appSystems } from '../../src/systems/registry.ts';
import { catalog } from '../helpers/chaos.ts';
import { sqlResourceShape } from '../../src/scenario-run/file/sql-resource.ts';
import { withInstalledPages } from '../../src/base/platform/package-files.ts';

const appFile = appShape(await appSystems());
const catalogs = await conventionCatalogs();

const root = new URL('../../', import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8');

const blocks = pages.flatMap(({ name, text }) =>
  blocksOf(text).map((block) => ({ ...block, place: `${name}:${block.line}` })),
);

test('every code block uses a tested language, and commands appear only in shell blocks', () => {
  const read = ['console', 'sh', 'yaml', 'json', 'text', 'ts'];
  expect(blocks.filter(({ language }) => !read.includes(language))).toEqual([]);
  const hidden = blocks.filter(
    ({ language, lines }) =>
      !['console', 'sh'].includes(language) &&
      lines.some((line) => /^\s*(?:\$ |(?:fencepost|npm|npx|redis-cli) )/.test(line)),
  );
  expect(hidden).toEqual([]);
});

describe('YAML example', () => {
  const shipped = ['scenarios/', 'ci/'].flatMap((folder) =>
    readdirSync(new URL(folder, root))
      .filter((name) => name.endsWith('.yaml'))
      .map((name) => read(folder + name)),
  );
  const base = z.record(z.string(), z.unknown()).parse(parse(read('scenarios/request-lost.yaml')));
  /** Completes a fragment of an application file. */
  const program = { version: 1, name: 'page', app: { command: 'true' } };
  /** Parsers by a key unique to each file type. A scenario fragment has none of these keys. */
  const readers: Readonly<Record<string, (text: string) => unknown>> = {
    app: (text) => appFile.parse(withUsualSpellings(parse(text), {})),
    resource: (text) => parseScenario(text, 'page', invariantLevels, catalog),
    work: (text) => sqlResourceShape().parse(parse(`kind: sql\nsetup: setup.sql\n${text}`)),
    contexts: (text) => parseContexts(text, 'page'),
    conventions: (text) => parseConventions(text, 'page', catalogs),
    waivers: (text) => parseWaivers(text, 'page', allChecks, Date.parse('2026-12-01')),
    locks: (text) => parseProfile(text, 'page', suites),
  };

  test.each(blocks.filter(({ language }) => language === 'yaml'))('$place is valid', (block) => {
    const text = `${block.lines.join('\n')}\n`;
    if (shipped.includes(text)) return;
    const value = z.record(z.string(), z.unknown()).parse(parse(text));
    const kind = Object.keys(readers).find((key) => key in value);
    const isOfProgram = /\/(?:app-file|app-test-method|programs)\.md:/.test(block.place);
    if ('steps' in value) expect(shipped).toContain(text);
    else if (isOfProgram) readers['app']?.(stringify({ ...program, ...value }));
    else if (kind !== undefined) readers[kind]?.(text);
    else {
      const whole = { ...base, expect: {}, controls: [], ...value };
      expect(parseScenario(stringify(whole), 'page', invariantLevels, catalog).name).toBe(
        base.name,
      );
    }
  });
});

describe('links', () => {
  /** Returns heading anchors as GitHub and npm generate them. */
  const anchorsOf = (text: string): readonly string[] =>
    [...text.matchAll(/^#+ (.*)$/gm)].map(([, title = '']) =>
      title
        .toLowerCase()
        .replace(/[^\p{L}\p{N} _-]/gu, '')
        .replaceAll(' ', '-'),
    );
  const changelog = { name: 'CHANGELOG.md', text: read('CHANGELOG.md') };
  const contributing = { name: 'CONTRIBUTING.md', text: read('CONTRIBUTING.md') };
  const links = [...pages, changelog, contributing].flatMap(({ name, text }) =>
    [...text.matchAll(/\]\((?!https:)([^)\s]+)\)/g)].map(([, to = '']) => {
      const { pathname, hash } = new URL(to, `file:///${name}`);
      return { from: name, to, page: pathname.slice(1), anchor: hash.slice(1) };
    }),
  );

  test('point to existing pages and anchors', () => {
    const broken = links.filter(
      ({ page, anchor }) =>
        !(page.startsWith('docs/images/')
          ? existsSync(new URL(page, root))
          : pages.some(({ name }) => name === page)) ||
        (anchor !== '' && !anchorsOf(textOf(page)).includes(anchor)),
    );
    expect(broken).toEqual([]);
  });

  test('in the code, its messages and the shipped files name existing pages', () => {
    const named = ['src', 'ci', 'prometheus', 'scenarios']
      .flatMap((folder) => [...filesBelow(folder, /^(?!.*\/(?:node_modules|target)\/)/).values()])
      .flatMap((text) => [...text.matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)]);
    expect(named.map(([, page]) => page)).toContain('docs/reference/app-file.md');
    // `textOf` throws if the page does not exist.
    for (const [, page = '', anchor = ''] of named)
      expect(['', ...anchorsOf(textOf(page))]).toContain(anchor);
  });

  test('in messages are paths in the installed package, except in the fixes that reports save', () => {
    const bare = /^(?!\s*\/?\*).*(?<!')\bdocs\/[\w/-]+\.md/m;
    const files = [...filesBelow('src', /\.ts$/)].filter(([, text]) => bare.test(text));
    expect(files.map(([name]) => name.replace(/.*src\//, '')).sort()).toEqual([
      'app-test/explain/fixes.ts',
      'app-test/reports/sarif.ts',
      'locks/audit/common.ts',
    ]);
  });

  test.each(['docs/reference/anomalies.md', 'docs/anomalies.md'])(
    'in a saved fix lead from %s to the installed page',
    (page) => {
      const installed = fileURLToPath(new URL('docs/reference/fixing-violations.md', root));
      expect(withInstalledPages(`Lock it (${page}#lost-update).`)).toBe(
        `Lock it (${installed}#lost-update).`,
      );
    },
  );

  test.each([
    ['README.md', 'docs/guides'],
    ['docs/README.md', 'docs'],
    ['docs/README.md', 'docs/guides'],
    ['docs/README.md', 'docs/reference'],
    ['docs/README.md', 'docs/results'],
    ['docs/contributing/README.md', 'docs/contributing'],
  ])('in %s cover every page of %s', (index, folder) => {
    const linked = [index, ...links.filter(({ from }) => from === index).map(({ page }) => page)];
    const names = pages.map(({ name }) => name).filter((name) => dirname(name) === folder);
    expect(names).not.toEqual([]);
    expect(names.filter((name) => !linked.includes(name))).toEqual([]);
  });

  test('in the package stay within the package', () => {
    const { files } = z.object({ files: z.array(z.string()) }).parse(parse(read('package.json')));
    expect(files.filter((entry) => entry.includes('docs'))).toEqual(['docs', '!docs/contributing']);
    const isPackaged = (name: string): boolean =>
      !/^(?:docs\/contributing\/|CONTRIBUTING)/.test(name);
    expect(links.filter(({ from, page }) => isPackaged(from) && !isPackaged(page))).toEqual([]);
  });
});

describe('inline commands', () => {
  /** The options of each command (such as `audit` or `lab up`), read from the manual page. */
  const options = new Map(
    read('dist/fencepost.1')
      .replaceAll('\\-', '-')
      .split(/^\.SH /m)
      .map((section): readonly [string, readonly string[]] => [
        /^"FENCEPOST (.*)"/.exec(section)?.[1]?.toLowerCase() ?? '',
        [...section.matchAll(/^\.B (?:-\w, )?(--[\w-]+)/gm)].map(([, option = '']) => option),
      ]),
  );

  /** Reports whether fencepost has this command and its options. Always true for other programs. */
  function isUnderstood(code: string): boolean {
    const words = code.replace(/^fencepost | -- .*/g, '').split(/[\s=]+/);
    const [first = '', second = ''] = words;
    const command = [`${first} ${second}`, first].find((one) => options.has(one));
    if (command === undefined && !first.startsWith('--')) return !code.startsWith('fencepost ');
    const known = command === undefined ? [...options.values()].flat() : options.get(command);
    return words.every((word) => !/^--\w/.test(word) || known?.includes(word));
  }

  test.each(pages)('in $name use only existing options', ({ text }) => {
    const sentences = text.replace(/^```.*?^```/gms, '');
    const named = [...sentences.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);
    const commands = named.filter((code) => !/^fencepost (?:COMMAND )?--help$/.test(code));
    expect(commands.filter((code) => !isUnderstood(code))).toEqual([]);
  });
});

test('every path in the pages for contributors exists', () => {
  const paths = pages
    .filter(({ name }) => name.startsWith('docs/contributing/'))
    .map(({ text }) => text)
    .concat(read('CONTRIBUTING.md'))
    .flatMap(
      (text) => text.match(/(?<![\w/-])(?:src|test|docs)\/[\w./-]*[\w/](?![\w/.-]*\*)/g) ?? [],
    );
  expect(paths).toContain('src/systems/registry.ts');
  expect(paths.filter((path) => !existsSync(new URL(path, root)))).toEqual([]);
});

test('the strategy in the recipes is the one whose types are checked', () => {
  const words = (code: string) => code.replace(/'[./\w-]*\//g, "'").match(/[^\s,]+/g);
  const [, shown = ''] = /```ts\n(.*?)```/s.exec(textOf('docs/contributing/recipes.md')) ?? [];
  expect(words(shown)).toEqual(words(read('test/programs/example-strategy/slow-reply.ts')));
});

test('no page or CI template names the version of the tarball', () => {
  const texts = [...pages.map(({ text }) => text), ...filesBelow('ci', /\.yaml$/).values()];
  expect(texts.flatMap((text) => text.match(/fencepost-\d.*\.tgz/g) ?? [])).toEqual([]);
});

test('the newest release in the changelog is the version of the package', () => {
  const { version } = z.object({ version: z.string() }).parse(parse(read('package.json')));
  expect(/^## (\d[\d.]*)/m.exec(read('CHANGELOG.md'))?.[1]).toBe(version);
});
