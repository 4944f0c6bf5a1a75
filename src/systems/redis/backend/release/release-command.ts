/** Builds the arguments of the release script. See scripts/release.ts for the format. */
import { InternalError } from '../../../../base/domain/errors.ts';
import type { ReleaseOptions } from '../../../../locks/model/release.ts';
import { parseText, type Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { Argument, Command } from '../../client/connection.ts';
import type { RecordRelease } from './preview.ts';
import { releaseScript } from '../scripts/release.ts';
import { writtenKeys } from './written-keys.ts';
import type { RedisGrant, RedisMessage, RedisRelease, WordPair } from '../../conventions/types.ts';
import { serverToleranceMs, type MarkConditions } from './marks.ts';

/**
 * The single command that compares, deletes or replaces, and notifies waiters.
 * @throws {InternalError} if the plan has no grant, which the caller must check first
 */
export function atomicReleaseCommand(
  plan: RecordRelease,
  how: Pick<ReleaseOptions, 'hold'>,
  { counter, lease }: MarkConditions,
): Command {
  const { grant, release } = plan;
  if (grant === undefined)
    throw new InternalError('a release without a grant', { code: 'internal' });
  const keys = writtenKeys(grant.key, release).map(textToBuffer);
  return [
    'EVAL',
    releaseScript,
    keys.length,
    ...keys,
    grant.type,
    grant.exact ? '1' : '0',
    ...counted(grant.want.map(textToBuffer)),
    ...partArguments(grant),
    counter ?? '',
    ...counted(lease === undefined ? [] : [lease.ttlMs, lease.atMs ?? '', serverToleranceMs]),
    plan.floor === undefined ? '' : String(plan.floor),
    ...holdArguments(how.hold),
    ...counted(spell(release.hold.as === 'hash' ? release.hold.fields : [])),
    release.history?.maxLength ?? '',
    ...counted(spell(release.history?.released)),
    ...counted(spell(release.history?.held)),
    ...counted(tidying(release)),
    ...counted(messages(release)),
    ...counted(release.push.flatMap(({ value, ttlMs }) => [value, ttlMs])),
    ...counted(queueArguments(release)),
  ];
}

function partArguments({ part = { remove: [], idle: [] } }: RedisGrant): Argument[] {
  return [...counted(part.remove.map(textToBuffer)), ...counted(part.idle.map(textToBuffer))];
}

function queueArguments({ queue }: RedisRelease): Argument[] {
  return queue === undefined ? [] : [textToBuffer(queue.channel), queue.message];
}

function tidying({ alsoDelete, tidy = [] }: RedisRelease): Argument[] {
  return [
    ...alsoDelete.flatMap(() => ['', 'DEL', '']),
    ...tidy.flatMap(({ command, argument, when = '' }) => [when, command, textToBuffer(argument)]),
  ];
}

function messages({ publish, publishInCase = [] }: RedisRelease): Argument[] {
  const words = ({ channel, message, when }: RedisMessage, mode: string): Argument[] => [
    when ?? '',
    textToBuffer(channel),
    typeof message === 'string' ? literal(parseText(message)) : `$${message.put}`,
    mode,
  ];
  return [
    ...publish.flatMap((one) => words(one, one.sharded === true ? 'sharded' : '')),
    ...publishInCase.flatMap((one) => words(one, 'optional')),
  ];
}

function holdArguments(hold: ReleaseOptions['hold']): Argument[] {
  return hold === undefined ? [''] : [String(hold.ttlMs), textToBuffer(hold.owner)];
}

function counted(items: readonly Argument[]): Argument[] {
  return [items.length, ...items];
}

function spell(pairs: readonly WordPair[] = []): Argument[] {
  return pairs.flat().map((word) => ('put' in word ? `$${word.put}` : literal(word.text)));
}

function literal(text: Text): Buffer {
  return Buffer.concat([Buffer.from('='), textToBuffer(text)]);
}
