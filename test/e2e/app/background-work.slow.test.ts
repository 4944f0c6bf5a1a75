/** A task as the unit of work. The soak groups `background` and `program-shapes` have more programs. */
import { expect, it } from 'vitest';
import { bonus, causesOf, impatient } from './background-work.ts';
import { expectExit } from '../../helpers/app-harness.ts';

it('runs the last step for each worker, and confirms the violation in new processes', async () => {
  const spec = impatient(bonus('task', 1));
  const report = await expectExit(1, spec, '--fault', 'pause', '--fail-fast');
  expect(causesOf(report)).toEqual(['write-after-lease']);
  const shown = report.trials.find(({ id }) => id === report.findings[0]?.trial);
  expect(shown).toMatchObject({ takeover: true });
  expect(shown?.instances.map(({ reused }) => reused)).toEqual([undefined, undefined]);
});
