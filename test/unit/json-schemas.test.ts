/** After a change to a validator, `npm test -- json-schemas --update` writes schemas/ again. */
import { Ajv } from 'ajv';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { draftChecklist } from '../../src/release-gate/checklist/draft.ts';
import { checklistJsonSchema } from '../../src/release-gate/file/checklist-schema.ts';
import { contextsJsonSchema } from '../../src/cli/config/contexts-schema.ts';
import { conventionsJsonSchema } from '../../src/cli/config/conventions-schema.ts';
import { profileJsonSchema } from '../../src/release-gate/file/profile-schema.ts';
import { waiversJsonSchema } from '../../src/release-gate/file/waivers-schema.ts';
import { combineChecks } from '../../src/release-gate/audit/registry.ts';
import { auditSuites, conventionCatalogs } from '../../src/systems/registry.ts';
import { invariantLevels } from '../../src/scenario-run/invariants/registry.ts';
import { scenarioJsonSchema } from '../../src/scenario-run/file/json-schema.ts';
import { catalog } from '../helpers/chaos.ts';
import { filesBelow } from '../helpers/declarations.ts';
import { blocksOf } from '../helpers/documents.ts';
import { pages } from '../helpers/pages.ts';
import { formatted } from '../helpers/formatted.ts';

const examples = [
  ...filesBelow('scenarios', /^(?!.*apps\/).*\.yaml$/).values(),
  ...[...filesBelow('test/compat/fixtures', /\.yaml$/).values()].map((text) =>
    // That key still loads, but an editor should mark it.
    text.replace('{{expires}}', '2027-01-31').replace(/^ *complete-if-exists:.*\n/m, ''),
  ),
  ...pages.flatMap(({ text }) =>
    blocksOf(text).flatMap(({ language, lines }) => (language === 'yaml' ? lines.join('\n') : [])),
  ),
  draftChecklist({ service: 'wallet', system: undefined }),
];

describe.each([
  {
    kind: 'scenario',
    schema: scenarioJsonSchema(invariantLevels, catalog),
    key: /^resource:/m,
    mistakes: [
      [' lease: ', ' leese: '],
      ['park: before-send', 'park: before-sent'],
      ['- no-foreign-release', '- no-foreign-releases'],
      [' query: ', ' querry: '],
      ['database: postgres', 'database: oracle'],
    ],
  },
  {
    kind: 'contexts',
    schema: contextsJsonSchema(),
    key: /^contexts:/m,
    mistakes: [
      ['chaos: destructive', 'chaos: always'],
      ['password: { env:', 'password: { variable:'],
    ],
  },
  {
    kind: 'checklist',
    schema: checklistJsonSchema(),
    key: /^service:/m,
    mistakes: [
      [' checks: ', ' check: '],
      ['\npoints:\n', '\npoints:\n  unknown: {}\n'],
    ],
  },
  {
    kind: 'conventions',
    schema: conventionsJsonSchema(await conventionCatalogs()),
    key: /^conventions:/m,
    mistakes: [
      ['type: string', 'type: text'],
      [' columns:', ' colums:'],
      ['system: redis', 'system: memcached'],
    ],
  },
  {
    kind: 'profile',
    schema: profileJsonSchema(await auditSuites()),
    key: /^(?:thresholds|locks):/m,
    mistakes: [
      [' fenceSource: ', ' fence: '],
      ['\nthresholds:\n', '\nthresholds:\n  Z99: {}\n'],
    ],
  },
  {
    kind: 'waivers',
    schema: waiversJsonSchema(combineChecks(await auditSuites())),
    key: /^waivers:/m,
    mistakes: [
      [' expires: ', ' until: '],
      [' id: ', ' id: Z'],
    ],
  },
])('the JSON Schema of a $kind file', ({ kind, schema, key, mistakes }) => {
  const validate = new Ajv({ strict: false, validateFormats: false }).compile(schema);
  const files = examples.filter((text) => key.test(text));

  test('is current', async () => {
    const text = await formatted('schema.json', JSON.stringify(schema));
    await expect(text).toMatchFileSnapshot(`../../schemas/${kind}.schema.json`);
  });

  test('accepts the shipped examples, and the files of earlier versions', () => {
    expect(files).not.toEqual([]);
    for (const text of files) expect(validate(parse(text)) || validate.errors, text).toBe(true);
  });

  test.each(mistakes)('rejects %j written as %j', (right, wrong) => {
    const text = files.find((one) => one.includes(right)) ?? expect.unreachable();
    expect(validate(parse(text.replaceAll(right, wrong)))).toBe(false);
  });
});
