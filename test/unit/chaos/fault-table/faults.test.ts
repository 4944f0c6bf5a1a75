/** Every row of the table of faults has an implementation in the engines that it names. */
import { expect, test } from 'vitest';
import {
  appFaultNames,
  faultsWhere,
  isServerFault,
  statementFaults,
  statementTraitsOf,
} from '../../../../src/chaos/fault-table/table.ts';
import { serverFaultsFor } from '../../../../src/chaos/services/server-faults.ts';
import { appSystems, targetKinds } from '../../../../src/systems/registry.ts';
import { chaosCatalog } from '../../../../src/scenario-run/commands/catalog.ts';

test('the steps of run are those of the table, and ask for permission as it says', async () => {
  const { faultNames, findFault } = await chaosCatalog();
  expect(faultNames.toSorted()).toEqual(faultsWhere(({ isStep }) => isStep).toSorted());
  expect(faultNames.filter((name) => findFault(name)?.live !== undefined)).toEqual(
    faultNames.filter(isServerFault),
  );
});

test('some system implements each server fault of test', async () => {
  const systems = await appSystems();
  const known = await Promise.all(targetKinds().map((kind) => serverFaultsFor(systems, kind)));
  expect(
    appFaultNames.filter(
      (name) => isServerFault(name) && !known.some((faults) => faults.has(name)),
    ),
  ).toEqual([]);
});

test('the faults of statements have consecutive positions', () => {
  expect(statementFaults.map((name) => statementTraitsOf(name).position)).toEqual(
    statementFaults.map((_name, index) => index + 1),
  );
});
