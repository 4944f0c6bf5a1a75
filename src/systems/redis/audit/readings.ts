/** Settings and INFO fields of a Redis server as readings. */
import type { AuditedSetting, RedisFacts } from './facts.ts';
import { infoField } from '../client/info.ts';
import { partial, unknown } from '../../../base/domain/known.ts';
import type { AuditFacts } from '../../../locks/audit/check.ts';
import type { Reading } from '../../../locks/audit/readings.ts';

type RedisAuditFacts = AuditFacts<RedisFacts>;

export function setting({ server }: RedisAuditFacts, name: AuditedSetting): Reading {
  return {
    command: `CONFIG GET ${name}`,
    answer: server.settings.get(name) ?? unknown(`${name} was not read`),
  };
}

/** Reads an INFO field. With `assumed`, a missing field lets a check fail, but not pass. */
export function info({ server }: RedisAuditFacts, field: string, assumed?: string): Reading {
  const answer = infoField(server.info, field);
  const isAssumed = answer.kind === 'unknown' && assumed !== undefined;
  return {
    command: `INFO ${field}`,
    answer: isAssumed ? partial(assumed, answer.reason, answer.remedy) : answer,
  };
}
