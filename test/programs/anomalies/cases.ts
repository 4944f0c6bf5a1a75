/** The race that shows each anomaly of docs/reference/fixing-violations.md, as an application file for any of the services. */
import { fileURLToPath } from 'node:url';
import type { AnomalyCode } from '../../../src/chaos/model/violation.ts';

export const pathOf = (name: string) => fileURLToPath(new URL(name, import.meta.url));

interface Race {
  /** The requests of A and B. A is held at each of its points. */
  readonly requests: readonly [a: string, b: string];
  readonly after?: string;
  readonly dependencies?: Readonly<Record<string, { readonly type: string }>>;
  /** A change of the schema that is part of the fix. */
  readonly migration?: string;
}

export const races: Readonly<Record<AnomalyCode, Race>> = {
  'lost-update': { requests: ['restock?id=1', 'restock?id=1'] },
  'check-then-insert': {
    requests: ['subscribe?email=anna@example.com', 'subscribe?email=anna@example.com'],
    migration: 'unique-email.sql',
  },
  'check-then-act': {
    requests: ['book?id=1&email=anna@example.com', 'book?id=1&email=bert@example.com'],
  },
  'write-skew': { requests: ['leave?shift=1&id=1', 'leave?shift=1&id=2'] },
  'inconsistent-read': { requests: ['total', 'transfer?source=1&target=2'] },
  'stale-cache': {
    requests: ['page?id=1', 'rename?id=1&title=Final'],
    after: 'page?id=1',
    dependencies: { cache: { type: 'redis' } },
  },
  'effect-before-commit': {
    requests: ['buy?id=1&email=anna@example.com', 'buy?id=1&email=bert@example.com'],
    dependencies: { mail: { type: 'http' } },
  },
  'deadlock-by-order': { requests: ['transfer?source=1&target=2', 'transfer?source=2&target=1'] },
  'deadlock-by-upgrade': {
    requests: ['review?id=1', 'review?id=1'],
    dependencies: { db: { type: 'mysql' } },
  },
};

export function applicationFile(
  command: readonly string[],
  { requests: [a, b], after, dependencies = {}, migration }: Race,
  variant: 'faulty' | 'fixed',
) {
  const request = (route: string) => `POST /${variant}/${route}`;
  const urls = Object.keys(dependencies).map((name) => [
    `${name.toUpperCase()}_URL`,
    `\${${name}.url}`,
  ]);
  const scripts = ['schema.sql', ...(variant === 'fixed' && migration ? [migration] : [])];
  return {
    version: 1,
    name: variant,
    app: {
      command,
      mode: 'service',
      env: {
        PORT: '${port}',
        DB_URL: '${db.url}',
        JDBC_URL: '${db.jdbcUrl}',
        ...(Object.fromEntries(urls) as Record<string, string>),
      },
      // No service keeps state in its memory, so a second process would only add its start-up time.
      replicas: 1,
      timeout: '2m',
      trigger: request(a),
      b: { trigger: request(b) },
      ...(after && { after: [request(after)] }),
    },
    dependencies: { db: { type: 'postgres' }, ...dependencies },
    prepare: scripts.map((name) => ({ sql: { on: 'db', file: pathOf(name) } })),
    faults: ['overlap'],
    invariants: [
      { serial: { name: 'same-as-serial', bodies: true } },
      { 'no-errors': { name: 'no-new-errors' } },
    ],
  };
}
