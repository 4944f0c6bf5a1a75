import { z } from 'zod';
import { redisConventions } from './built-in.ts';
import { customRedis } from './custom.ts';
import { jobShape, parseJob } from './jobs/syntax.ts';
import type { Wake } from './types.ts';
import { parseText } from '../../../base/domain/text.ts';
import type { Template } from '../../../locks/conventions/custom/template.ts';
import { wholeKey } from '../../../locks/conventions/custom/description.ts';
import { durationShape, entriesOf } from '../../../base/platform/files/shapes.ts';
import {
  type FileEntry,
  commonFields,
  templateShape,
  fieldName,
} from '../../../locks/conventions/custom/entry.ts';
import type { ConventionCatalog } from '../../../locks/conventions/catalog.ts';

const noText: Template = { source: '', parts: [], captures: [] };
const one: Template = { source: '1', parts: [{ text: parseText('1') }], captures: [] };

const publishShape = z.strictObject({
  publish: templateShape,
  message: z.union([z.literal(''), templateShape]).optional(),
  sharded: z.boolean().optional(),
});
const pushShape = z.strictObject({
  push: templateShape,
  value: templateShape.optional(),
  expires: durationShape.optional(),
});

const entryShape = z.strictObject({
  ...commonFields,
  type: z.enum(['string', 'hash']),
  grant: z.array(fieldName).min(1).max(20).optional(),
  fence: templateShape.optional(),
  wake: z.array(z.unknown()).max(10).optional(),
  job: z.unknown().optional(),
});

export const catalog: ConventionCatalog = {
  builtIn: redisConventions,
  entryShape: entryShape.extend({
    wake: z
      .array(z.union([publishShape, pushShape]))
      .max(10)
      .optional(),
    job: z.union([z.string(), jobShape]).optional(),
  }),
  parseCustom(value, entry) {
    const file = entry.check(entryShape, value);
    if (file === undefined) return undefined;
    if (file.type === 'hash') checkHash(entry, file);
    else checkString(entry, file);
    if (file.fence !== undefined) checkHelperKey(entry, file, file.fence, ['fence']);
    return customRedis({
      ...entry.describe(file, true),
      type: file.type,
      grantFields: file.grant,
      fence: file.fence,
      wake: (file.wake ?? []).flatMap((one, at) => parseWake(entry, file, one, ['wake', at]) ?? []),
      job: file.job === undefined ? undefined : parseJob(entry, file, file.job),
    });
  },
};

type Fields = z.output<typeof entryShape>;

function checkHash(entry: FileEntry, { owner, grant }: Fields): void {
  if (owner?.field === undefined) {
    const hint = 'add owner: { field: NAME }';
    entry.report(
      ['owner'],
      'type: hash requires owner.field, the hash field that stores the owner token',
      hint,
    );
  } else if (grant?.includes(owner.field) === false) {
    entry.report(
      ['grant'],
      `the "grant" list, which names the hash fields that a release compares, does not include the owner field "${owner.field}"`,
      'add the owner field to the "grant" list',
    );
  }
}

function checkString(entry: FileEntry, { owner, grant }: Fields): void {
  if (owner?.field !== undefined) {
    entry.report(
      ['owner', 'field'],
      'a Redis string has no fields',
      'set type: hash, or remove owner.field',
    );
  }
  if (grant !== undefined) {
    const hint = 'remove "grant"; a release compares the whole string value';
    entry.report(['grant'], 'a Redis string has no fields', hint);
  }
}

function parseWake(
  entry: FileEntry,
  file: Fields,
  value: unknown,
  path: readonly PropertyKey[],
): Wake | undefined {
  const words = new Map(entriesOf(value));
  if (words.has('publish') === words.has('push')) {
    const hint = 'write a separate "wake" entry for each action';
    entry.report(
      path,
      'each "wake" entry (how a release notifies waiters) requires either "publish" or "push", but not both',
      hint,
    );
    return undefined;
  }
  return words.has('publish')
    ? parsePublish(entry, file, entry.check(publishShape, value, path), path)
    : parsePush(entry, file, entry.check(pushShape, value, path), path);
}

function parsePublish(
  entry: FileEntry,
  file: Fields,
  wake: z.output<typeof publishShape> | undefined,
  path: readonly PropertyKey[],
): Wake | undefined {
  if (wake === undefined) return undefined;
  const message = typeof wake.message === 'object' ? wake.message : noText;
  checkCaptures(entry, file, wake.publish, [...path, 'publish']);
  checkCaptures(entry, file, message, [...path, 'message']);
  return { publish: wake.publish, message, sharded: wake.sharded ?? false };
}

function parsePush(
  entry: FileEntry,
  file: Fields,
  wake: z.output<typeof pushShape> | undefined,
  path: readonly PropertyKey[],
): Wake | undefined {
  if (wake === undefined) return undefined;
  const value = wake.value ?? one;
  checkHelperKey(entry, file, wake.push, [...path, 'push']);
  checkCaptures(entry, file, value, [...path, 'value']);
  return { push: wake.push, value, ttlMs: wake.expires ?? 1_000 };
}

/** An auxiliary key must identify its lock and differ from the lock key. */
function checkHelperKey(
  entry: FileEntry,
  file: Fields,
  template: Template,
  path: readonly PropertyKey[],
): void {
  checkCaptures(entry, file, template, path);
  const named = [...template.captures];
  const missing = file.key.captures.filter((name) => !named.includes(name));
  if (template.source === file.key.source || template.source === `<${wholeKey}>`) {
    entry.report(
      path,
      'this key pattern is the same as that of the lock key',
      'use a different key pattern',
    );
  } else if (missing.length > 0 && !named.includes(wholeKey)) {
    entry.report(
      path,
      `"${template.source}" is missing <${missing.join('>, <')}> from the key pattern`,
      `the name must be unique to each lock: include every placeholder of the key pattern, or <${wholeKey}>`,
    );
  }
}

function checkCaptures(
  entry: FileEntry,
  file: Fields,
  template: Template,
  path: readonly PropertyKey[],
): void {
  const known = [...file.key.captures, wholeKey];
  for (const name of template.captures) {
    if (known.includes(name)) continue;
    entry.report(
      path,
      `the placeholder <${name}> is not defined in the key pattern`,
      `known: <${known.join('>, <')}>`,
    );
  }
}
