/** The reference tables of the manual have exactly the entries that the code has. */
import { Registry } from 'prom-client';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { reasonCodes } from '../../src/chaos/model/run-report.ts';
import { EventMetrics } from '../../src/on-call/metrics/event-metrics.ts';
import { LockGroups } from '../../src/on-call/watch/lock-groups.ts';
import { ResourceMetrics } from '../../src/on-call/metrics/resource-metrics.ts';
import { WatchMetrics } from '../../src/on-call/metrics/watch-metrics.ts';
import { overridable } from '../../src/on-call/release/guards/all.ts';
import { declarationOf, literalsOf } from '../helpers/declarations.ts';
import { codesIn, rowsOf, sectionOf } from '../helpers/documents.ts';
import { appFaultNames, isServerFault } from '../../src/chaos/fault-table/table.ts';

type Rows = ReturnType<typeof rowsOf>;

const namesOf = (rows: Rows): readonly string[] => rows.flatMap(([first]) => codesIn(first));
const matches = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, found = '']) => found);

describe('the guards', () => {
  const rows = rowsOf('docs/reference/releasing.md', 'Guards');
  const usedBy = (command: string): readonly string[] =>
    namesOf(rows.filter(([, , , users]) => users === 'both' || users === `\`${command}\``));

  /** Reads a guard from its function, because many exist only for some locks and requests. */
  function guardOf(functionName: string): { readonly name: string; readonly isInfo: boolean } {
    const text = declarationOf(functionName, '/guards/').getText();
    const [name = functionName] = matches(text, /\bname(?::| =) '([\w-]+)'/g);
    return { name, isInfo: text.includes("level: 'info'") };
  }
  const ofRelease = matches(declarationOf('guards', '/guards/').getText(), /^ +(\w+),$/gm).map(
    guardOf,
  );
  const cleanCalls = matches(
    declarationOf('planClean').getText(),
    /^ +(?:const reason = )?(\w+)\((?:input|leftovers)\b/gm,
  );
  const ofClean = cleanCalls.map(guardOf);

  test('of release are listed in the order of the plan', () => {
    expect(usedBy('release')).toEqual(ofRelease.map(({ name }) => name));
  });

  test('of clean are listed', () => {
    expect(usedBy('clean').toSorted()).toEqual(ofClean.map(({ name }) => name).sort());
  });

  test('say whether they can be overridden', () => {
    const documented = rows.map(([name, , how = '']) => [
      codesIn(name)[0],
      how.replace(/^If .*/, 'Yes'),
    ]);
    const actual = [...ofRelease, ...ofClean].map(({ name, isInfo }) => {
      if (isInfo) return [name, 'Never blocks'];
      return [name, overridable.includes(name) ? 'Yes' : 'No'];
    });
    expect(Object.fromEntries(documented)).toEqual(Object.fromEntries(actual));
  });
});

test('every metric is listed with its type and labels', () => {
  const registry = new Registry();
  const groups = new LockGroups([]);
  new WatchMetrics(registry, { groups, hottest: 1, forcedReleases: () => Promise.resolve([]) });
  new EventMetrics(registry, groups, 1);
  new ResourceMetrics(registry, groups, () => Promise.resolve(new Map()));
  const metric = z.object({ name: z.string(), type: z.string(), labelNames: z.array(z.string()) });
  const actual = registry
    .getMetricsAsArray()
    .map((one) => metric.parse(one))
    .map(({ name, type, labelNames }) => [name, type, ...labelNames].join(' '));
  const documented = rowsOf('docs/reference/metrics.md', 'Metrics').map(([name, type, labels]) =>
    [...codesIn(name), type, ...codesIn(labels)].join(' '),
  );
  expect(documented.sort()).toEqual(actual.sort());
});

test.each([
  ['docs/reference/scenarios.md', 'Inconclusive results', reasonCodes],
  [
    'docs/reference/app-test-method.md',
    'Inconclusive tests',
    // `code` indexes the type of the shard codes.
    literalsOf(declarationOf('ProblemCode')).filter((literal) => literal !== 'code'),
  ],
  ['docs/reference/ci.md', 'Shards', literalsOf(declarationOf('ShardProblem'))],
])('%s lists every inconclusive reason with a remedy', (page, heading, codes) => {
  const withRemedy = rowsOf(page, heading).filter(([, , remedy = '']) => remedy !== '');
  expect(namesOf(withRemedy).toSorted()).toEqual(codes.toSorted());
});

test('the causes of ls --stuck are listed, worst first', () => {
  const causes = matches(declarationOf('causes', '/diagnosis.ts').getText(), /code: '([\w-]+)'/g);
  expect(namesOf(rowsOf('docs/reference/listing.md', 'Find the stuck locks'))).toEqual(causes);
});

test('every fault of test is listed', () => {
  const page = 'docs/reference/app-test-method.md';
  const [overview = ''] = sectionOf(page, 'Faults').split(/^### /m);
  const [, list = ''] = /evidence: (.*)/.exec(sectionOf(page, 'Server faults')) ?? [];
  const onServers = matches(list, /`([\w-]+)`/g);
  expect(onServers).toEqual(appFaultNames.filter(isServerFault));
  expect([...matches(overview, /^\| `([\w-]+)`/gm), ...onServers]).toEqual(appFaultNames);
});
