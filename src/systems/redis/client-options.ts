/** The URL options of redis-py, ioredis, go-redis, Lettuce, Predis and StackExchange.Redis. */
import {
  accountOptions,
  booleanOption,
  choiceOption,
  ignoredOptions,
  tuningOptions,
  verifyOption,
} from '../../base/domain/client-options.ts';
import type {
  ClientOption,
  ClientSetting,
  PathParts,
  UrlProblem,
} from '../../base/domain/target.ts';

const unverified: ClientSetting = { tls: { verify: 'none' } };

export const clientOptions: readonly ClientOption[] = [
  ...accountOptions,
  {
    names: /^(?:db|dbindex|database|defaultdatabase)$/,
    expected: 'a database number',
    read: (database) => (/^\d{1,9}$/.test(database) ? { pathParts: { database } } : undefined),
  },
  booleanOption(/^(?:ssl|tls)$/, { usesTls: true }, { usesTls: false }),
  verifyOption,
  choiceOption(/^sslcertreqs$/, {
    none: unverified,
    cert_none: unverified,
    optional: {},
    cert_optional: {},
    required: {},
    cert_required: {},
  }),
  booleanOption(/^(?:insecure)?skipverify$/, unverified, {}),
  booleanOption(/^sslcheckhostname$/, {}, { tls: { verify: 'ca' } }),
  { names: /^sslcacerts$/, read: (caFile) => ({ tls: { caFile } }) },
  { names: /^sslcertfile$/, read: (certFile) => ({ tls: { certFile } }) },
  { names: /^sslkeyfile$/, read: (keyFile) => ({ tls: { keyFile } }) },
  tuningOptions,
  ignoredOptions(
    /^(?:protocol|family|decoderesponses|encoding(?:errors)?|charset|lib(?:rary)?(?:name|version)|lazy(?:connect)?|persistent|abortconnect|allowadmin|maxredirects|enable(?:readycheck|offlinequeue|autopipelining))$/,
  ),
];

export const primaryOption: ClientOption = {
  names: /^(?:sentinelmasterid|mastername|servicename)$/,
  read: (primary) => ({ pathParts: { primary } }),
};

export function databasePath(path: string, { database }: PathParts): string | UrlProblem {
  if (database === undefined) return path;
  if (path === '' || path === database) return database;
  return { problem: 'names two different databases', hint: 'remove either the path or db=' };
}

/** Returns `PRIMARY` or `PRIMARY/DATABASE`. If an option names the primary, the path may be a database. */
export function sentinelPath(path: string, parts: PathParts): string | UrlProblem {
  if (Object.keys(parts).length === 0) return path;
  const isDatabase = parts['primary'] !== undefined && /^\d*$/.test(path);
  const [primary = '', ...rest] = isDatabase ? [parts['primary'], path] : path.split('/');
  if (primary === '' || primary !== (parts['primary'] ?? primary)) {
    return {
      problem: 'must name exactly one primary',
      hint: 'write redis+sentinel://HOST:PORT/PRIMARY_NAME/DATABASE',
    };
  }
  const database = databasePath(rest.join('/'), parts);
  if (typeof database !== 'string') return database;
  return Number(database) === 0 ? primary : `${primary}/${database}`;
}
