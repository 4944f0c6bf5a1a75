/** Checks that the docs list every invariant, control and lock protocol. */
import { expect, test } from 'vitest';
import { workerMutations } from '../../../../src/scenario-run/workers/worker-mutations.ts';
import { checkers } from '../../../../src/scenario-run/invariants/registry.ts';
import { mutationRoles } from '../../../../src/chaos/protocol/protocol.ts';
import { sectionOf } from '../../../helpers/documents.ts';
import { catalog } from '../../../helpers/chaos.ts';

/** Returns the sorted, unique names in the first column of the tables under `heading`. */
function rowsUnder(page: string, heading: string): readonly string[] {
  const names = [...sectionOf(page, heading).matchAll(/^\| `([\w-]+)/gm)].map(
    ([, name = '']) => name,
  );
  return [...new Set(names)].sort();
}

test('every invariant is documented', () => {
  // Policies are documented in a separate section.
  const names = checkers.map(({ name }) => name).filter((name) => name !== 'policy');
  expect(rowsUnder('docs/reference/writing-scenarios.md', 'Invariants')).toEqual(names.sort());
});

test('every control is documented', () => {
  const ofResource = ['resource-accepts-any', 'resource-wants-greater'];
  const roles = [...ofResource, ...workerMutations, ...mutationRoles];
  expect(rowsUnder('docs/reference/writing-scenarios.md', 'Controls')).toEqual(roles.sort());
});

test('every lock protocol is documented', () => {
  expect(rowsUnder('docs/reference/scenarios.md', 'Lock protocols')).toEqual(
    [...catalog.protocolIds()].sort(),
  );
});
