import { expect, test } from 'vitest';
import { allPermissions } from '../../../../src/chaos/drivers/live-permissions.ts';
import { readScenarios } from '../../../../src/scenario-run/commands/run/scenario-files.ts';
import { openingStages } from '../../../../src/scenario-run/engine/scheduling.ts';
import { chooseCells } from '../../../../src/scenario-run/plan/cells.ts';
import { catalog } from '../../../helpers/chaos.ts';

const [pause, replica] = ['paused-holder-resumes', 'replica-lost'];

test.each([
  { names: ['core'], live: allPermissions, stages: [[replica], [pause]] },
  { names: [replica, pause], live: allPermissions, stages: [[pause]] },
  { names: [pause], live: allPermissions, stages: [] },
  { names: ['core'], live: undefined, stages: [] },
])('$names begin with $stages', async ({ names, live, stages }) => {
  const request = {
    catalog,
    scenarios: readScenarios(catalog, names, undefined).map(({ scenario }) => scenario),
    columns: [{ name: 'etcd', kind: 'etcd', protocol: undefined }],
    repeat: 1,
    live,
  };
  const found = openingStages((await chooseCells(request)).cells, request);
  expect(found.map((cells) => cells.map(({ scenario }) => scenario.name))).toEqual(stages);
});
