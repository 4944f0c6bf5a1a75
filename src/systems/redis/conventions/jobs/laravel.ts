/**
 * Laravel's unique jobs. The lock is named after the job's class and unique ID. A payload has that
 * name only in recent versions. In older ones, the ID is looked for among the job's properties.
 * @see laravel/framework 8.83 and @007696d Illuminate/Bus/UniqueLock.php, Queue/LuaScripts.php
 */
import { parseJson } from '../../../../base/domain/json.ts';
import { parseText, stringToText, type Text } from '../../../../base/domain/text.ts';
import type { JobDeclaration, JobQueue } from './declaration.ts';
import { stringAt, unescaped } from './documents.ts';

export const uniqueJobPrefix = 'laravel_unique_job:';

/** A property with a string or an integer, as PHP serializes it. A private name has a prefix. */
const property = /s:\d+:"(?:\0[^\0"]+\0)?(\w+)";(?:i:(-?\d+)|s:\d+:"([^"]+)");/g;
const frameworkProperty =
  /^(?:tries|timeout|backoff|delay|uniqueFor|maxExceptions|connection|queue|chain\w+|class)$/;

/** The prefixes of the connection and the cache store. */
function prefixOf(name: Text): string {
  return name.slice(0, name.indexOf(uniqueJobPrefix));
}

function idOf(name: Text): string {
  return unescaped(parseText(name.slice(prefixOf(name).length)));
}

export const laravelJobs: JobDeclaration = {
  framework: 'Laravel',
  blindSpot: 'it may use another connection, wait for a commit, or run without a queue',
  scopeOf: (name) => (name.includes(uniqueJobPrefix) ? prefixOf(name) : undefined),
  storeOf: (name) => ({
    finders: [{ glob: parseText('*queues:*'), queuesOf: (key) => queuesOf(key, prefixOf(name)) }],
  }),
  idOf,
  argumentOf(name, className) {
    const id = idOf(name).slice(uniqueJobPrefix.length);
    // Before version 9, no colon follows the class.
    const isOfClass =
      id.startsWith(className) && (id[className.length] === ':' || !id.includes(':'));
    return isOfClass ? id.slice(className.length).replace(/^:/, '') : undefined;
  },
  rivalsOf(name, { className = '', argumentIds = [] }) {
    const start = uniqueJobPrefix + className;
    const head = idOf(name).startsWith(`${start}:`) ? `${start}:` : start;
    return argumentIds
      .map((id) => parseText(prefixOf(name) + stringToText(head + id)))
      .filter((rival) => rival !== name);
  },
  parseEntry(text) {
    const job = parseJson(text);
    if (stringAt(job, 'job') === undefined) return undefined;
    const key = stringAt(job, 'illuminate:log:context', 'hidden', 'laravel_unique_job_key');
    const id = key && /^s:\d+:"(.*)";$/s.exec(key)?.[1];
    const values = [...(stringAt(job, 'data', 'command') ?? '').matchAll(property)].flatMap(
      ([, name = '', integer, string = '']) =>
        frameworkProperty.test(name) ? [] : [integer === undefined ? string : Number(integer)],
    );
    const className = stringAt(job, 'data', 'commandName');
    // A job also inherits the key of the job that dispatched it.
    const isOwnKey = className !== undefined && id?.startsWith(`${uniqueJobPrefix}${className}:`);
    const isHashedKey = /^[^:]+:[\da-f]{32}:/.test(id ?? '');
    return isOwnKey === true || isHashedKey
      ? { className, arguments: values, id }
      : { className, arguments: values, argumentIds: ['', ...values.map(String)] };
  },
};

/** Any key of a queue stands for all three, because an empty one does not exist. */
function queuesOf(found: Text, lockPrefix: string): readonly JobQueue[] {
  if (!lockPrefix.startsWith(found.slice(0, found.indexOf('queues:')))) return [];
  const queue = found.replace(/:(?:delayed|reserved|notify)$/, '');
  return [
    { key: parseText(`${queue}:delayed`), type: 'zset', state: 'scheduled' },
    { key: parseText(queue), type: 'list', takenFrom: 'head', state: 'queued' },
    { key: parseText(`${queue}:reserved`), type: 'zset', state: 'running' },
  ];
}
