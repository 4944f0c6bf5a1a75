/** Which other nodes of a scheduler on ZooKeeper are reported as locks that were not tested. */
import { expect, it } from 'vitest';
import { otherSections } from '../../../src/app-test/engine/other-sections.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import type { WireRequest } from '../../../src/chaos/proxy/wire.ts';

function write(verb: string, ...records: string[]): WireRequest {
  return { text: `${verb} ${records.join()}`, effect: 'write', records, keys: records };
}

function persistent(path: string): WireRequest {
  return { ...write('create', path), isPersistent: true };
}

it.each([
  ['an ephemeral node', write('create', '/report'), write('delete', '/report'), true],
  ['a persistent lock', persistent('/locks/report'), write('delete', '/locks/report'), true],
  ['a persistent flag', persistent('/misfire'), write('delete', '/misfire'), false],
  ['a marker that a transaction ends', write('create', '/a'), write('multi', '/a', '/b'), false],
])('%s has a section', (_, first, last, isLockLike) => {
  const trace = new Trace();
  const exchanges = [write('create', '/running'), first, last].map((request) =>
    Object.assign(trace.add('A', 'lock', request, true), { sentMs: 0 }),
  );
  const acquires = exchanges.slice(0, 1).map(({ signature }) => signature);
  expect(otherSections(exchanges, acquires)).toMatchObject([{ isLockLike }]);
});
