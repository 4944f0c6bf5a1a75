/** Settings and INFO fields of a Redis server as readings. */
import type { AuditedSetting, RedisFacts } from './facts.ts';
import { unknown } from '../../../domain/known.ts';
import type { AuditFacts } from '../../../audit/check.ts';
import type { Reading } from '../../../audit/readings.ts';

type RedisAuditFacts = AuditFacts<RedisFacts>;

export function setting({ server }: RedisAuditFacts, name: AuditedSetting): Reading {
  return {
    command: `CONFIG GET ${name}`,
    answer: server.settings.get(name) ?? unknown(`${name} was not read`),
  };
}

/** Reads an INFO field. `absent` is the default if the server omits it. */
export function info({ server }: RedisAuditFacts, field: string, absent?: string): Reading {
  const command = `INFO ${field}`;
  if (server.info.kind === 'unknown') return { command, answer: server.info };
  const value = server.info.value.get(field) ?? absent;
  return {
    command,
    answer:
      value === undefined
        ? unknown(`INFO has no ${field}`, `ask the server's administrator for ${field}`)
        : { kind: 'known', value },
  };
}
