/** Describes the requests of the model as the proxies of fencepost would record them. */
import type { RecordedRequest } from '../../../../src/app-test/record/trial.ts';
import type { InstanceName, PausePoint } from '../../../../src/chaos/model/app-report.ts';
import { point, request } from '../../../unit/app-test/fake-executor.ts';
import type { SentRequest } from './model-instance.ts';
import { statementText } from './sql.ts';

type Description = Pick<PausePoint, 'channel' | 'request' | 'writes' | 'dataUse' | 'lockEffect'>;

export function recorded(
  instance: InstanceName,
  sent: readonly SentRequest[],
): readonly RecordedRequest[] {
  const occurrences = new Map<string, number>();
  return sent.map((one, atMs) => {
    const description = describe(one.request);
    const { channel, request: text, writes, lockEffect } = description;
    const signature = `${channel}:${text}`;
    const occurrence = (occurrences.get(signature) ?? 0) + 1;
    occurrences.set(signature, occurrence);
    const id = occurrence === 1 ? signature : `${signature}.${occurrence}`;
    return request(text, {
      instance,
      channel,
      signature,
      writes,
      lockEffect,
      atMs,
      role: lockEffect === undefined ? 'data' : 'lock',
      point: point(text, { ...description, id, occurrence }),
      reply: { text: one.hasResult ? '1 row' : '0 rows', status: 'accepted' },
    });
  });
}

function describe(sent: SentRequest['request']): Description {
  if (sent === 'release')
    return { channel: 'lock', request: 'release', writes: true, lockEffect: 'release' };
  if (sent.kind !== 'select' && sent.kind !== 'update') {
    const channel = sent.kind === 'nextval' ? 'db' : 'lock';
    return { channel, request: sent.kind, writes: true, dataUse: 'write' };
  }
  const withoutValues = statementText(sent).replaceAll(/\$\w+|\d+/g, '?');
  const writes = sent.kind === 'update';
  return { channel: 'db', request: withoutValues, writes, dataUse: writes ? 'write' : 'read' };
}
