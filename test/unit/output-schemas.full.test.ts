/**
 * Generates schemas/output/ from the types of what each command prints. After a change to such a type
 * or its comments, `npm run test:full -- output-schemas --update` writes the files again.
 */
import { expect, test } from 'vitest';
import { formatted } from '../helpers/formatted.ts';
import {
  anyOf,
  joined,
  SchemaBuilder,
  typeNamed,
  typesPassed,
  type Schema,
} from '../helpers/type-schemas.ts';

const required = (properties: Record<string, Schema>): Schema => ({
  properties,
  required: Object.keys(properties),
});
const list = (items: Schema): Schema => ({ type: 'array', items });
const document = (...parts: readonly Schema[]): Schema =>
  joined(required({ schemaVersion: { enum: [1] } }), ...parts);

/** The forms of each command's output. A description names the options that select a form. */
function formsOf(builder: SchemaBuilder): Record<string, () => readonly Schema[]> {
  const named = (file: string, name: string): Schema => builder.inline(typeNamed(file, name));
  const printed = (file: string, callee = 'toJsonText'): readonly Schema[] =>
    typesPassed(file, callee).map((type) => builder.inline(type));
  const rows = (file: string, key: string): Schema =>
    document(named(file, 'document'), required({ [key]: list(named(file, 'json')) }));
  const when = (description: string, forms: readonly Schema[]): readonly Schema[] =>
    forms.map((form) => ({ ...form, description }));
  const optional = (file: string, name: string): Schema => ({
    properties: { [name]: builder.schemaOf(typeNamed(file, name)) },
  });

  const listedLock = (): Schema =>
    joined(
      named('on-call/reports/json.ts', 'lockJson'),
      optional('on-call/reports/list.ts', 'diagnosis'),
      { properties: { capturedAt: { description: 'With --from.', type: 'string' } } },
    );
  const change = (kind: Schema): Schema => {
    const { properties = {}, required: names = [] } = kind;
    const fields = Object.entries(properties).filter(([name]) => name !== 'atMs');
    return document(
      { properties: Object.fromEntries(fields), required: names.filter((one) => one !== 'atMs') },
      required({ text: { type: 'string' } }),
    );
  };
  const changeKinds = (): readonly Schema[] =>
    (named('on-call/watch/changes.ts', 'Change').anyOf ?? []).map(
      (kind) => builder.definitions[kind.$ref?.split('/').at(-1) ?? ''] ?? kind,
    );

  return {
    ls: () => [
      document(
        optional('on-call/commands/ls/output.ts', 'capture'),
        required({
          locks: list(listedLock()),
          summary: named('on-call/reports/json.ts', 'summaryJson'),
        }),
      ),
      ...when('With --diff.', printed('on-call/commands/ls/diff.ts')),
      ...when('With --explain.', printed('on-call/commands/ls/explain.ts')),
    ],
    show: () => [named('on-call/reports/json.ts', 'detailJson')],
    release: () => [
      ...when('After --execute.', printed('on-call/commands/release/outcome.ts')),
      ...when(
        'A plan, a lock that was gone or changed hands before a plan was made, or the end of --wait-expiry.',
        printed('on-call/commands/release/run.ts'),
      ),
      ...when('With --from.', printed('on-call/commands/release/bulk-output.ts')),
      ...when('With --undo.', printed('on-call/commands/release/undo.ts')),
    ],
    clean: () => printed('on-call/commands/clean/run.ts'),
    watch: () => [
      ...when('One line of -o jsonl.', changeKinds().map(change)),
      ...when('With --sample.', [named('on-call/commands/watch/sampled.ts', 'SampledLine')]),
    ],
    history: () => [
      rows('on-call/commands/history/run.ts', 'records'),
      ...when('With --events.', printed('on-call/commands/history/events.ts')),
    ],
    log: () => [
      rows('on-call/commands/log/run.ts', 'releases'),
      ...when('With --verify.', printed('on-call/commands/log/run.ts')),
    ],
    run: () => [
      named('scenario-run/commands/run/report.ts', 'json'),
      ...when('With --dry-run.', printed('scenario-run/commands/run/run.ts')),
      ...when('With --list.', printed('scenario-run/commands/run/list.ts')),
    ],
    test: () => [
      named('app-test/commands/test/report.ts', 'json'),
      ...when(
        'With --dry-run.',
        printed('app-test/commands/test/run.ts').map((plan) =>
          joined(plan, optional('scenario-run/commands/run/run.ts', 'serverCommands')),
        ),
      ),
    ],
    check: () => printed('scenario-run/reports/check-results.ts'),
    heal: () => printed('main/commands/heal/run.ts'),
    audit: () => [
      ...printed('release-gate/reports/formats.ts'),
      ...when('With --list.', printed('release-gate/reports/checks.ts')),
    ],
    checklist: () => printed('release-gate/reports/checklist.ts'),
    conventions: () => [
      document(required({ conventions: named('on-call/commands/conventions/run.ts', 'listed') })),
    ],
    context: () => [
      ...when('context ls', [rows('main/commands/context/run.ts', 'contexts')]),
      ...when('context test', printed('main/commands/context/test.ts')),
    ],
    lab: () => printed('main/commands/lab/command.ts', 'json').map((form) => document(form)),
  };
}

test.each(Object.keys(formsOf(new SchemaBuilder())))(
  'the schema of %s is current',
  async (name) => {
    const builder = new SchemaBuilder();
    const schema = {
      $schema: 'http://json-schema.org/draft-07/schema#',
      title: `The JSON output of fencepost ${name}`,
      ...anyOf(formsOf(builder)[name]?.() ?? []),
      definitions: builder.definitions,
    };
    const text = await formatted('schema.json', JSON.stringify(schema));
    await expect(text).toMatchFileSnapshot(`../../schemas/output/${name}.schema.json`);
  },
);
