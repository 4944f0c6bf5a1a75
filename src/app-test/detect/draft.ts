/** Writes the application file for what is known about a program so far. */
import { Document, isMap, isScalar, isSeq, Scalar, visit, type YAMLMap } from 'yaml';
import { lockChannel } from '../../chaos/model/app-report.ts';
import type { AtMostOnce } from '../engine/at-most-once.ts';
import type { CaptureRule } from '../file/actions.ts';
import { fixedAddressOf } from '../file/fixed-addresses.ts';
import type { AppFile, EnvFileEntry } from '../file/read.ts';
import type { CommandLine } from '../file/shapes.ts';
import { isSqlFile } from '../file/spellings.ts';
import type { Address, Addresses } from './addresses.ts';
import { databases, quorums } from './server-traits.ts';
import { literal } from './commands.ts';
import { ownPortOf, templateFor } from './values.ts';

/** An HTTP action, as the file spells it. */
export interface WrittenStep {
  /** Such as `POST /orders`, or a URL if `method` is set. */
  readonly http: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly form?: Readonly<Record<string, string | readonly string[]>> | undefined;
  readonly body?: string | undefined;
  readonly capture?: Readonly<Record<string, CaptureRule>>;
}

export interface AppFileDraft extends Omit<Addresses, 'candidates'> {
  readonly name: string;
  readonly command: CommandLine;
  /** The project's folder, and its `.env` file, relative to the application file. */
  readonly cwd: string;
  readonly envFile: EnvFileEntry | undefined;
  /** Other variables that the program needs. */
  readonly defaults: Readonly<Record<string, string>>;
  readonly allowAddresses?: readonly string[] | undefined;
  /** Where the program has looked for each server, as in `Address.server`. */
  readonly at: ReadonlyMap<string, readonly string[]>;
  /** What it has tried, and fencepost has no server for. */
  readonly refused: readonly string[];
  /** Detection listens at these, to recognize a protocol. They are not written. */
  readonly watched: readonly string[];
  /** The port on which it listens, whichever it is given. */
  readonly port?: number | undefined;
  /** That of the user's own instance, in case it listens on several. It is not written. */
  readonly likelyPort?: number | undefined;
  readonly steps: readonly string[];
  /** The command that enqueues one task. It was the last of the steps. */
  readonly enqueue?: string | undefined;
  /** The files that the steps depend on, if they are known. */
  readonly prepareInputs?: readonly string[] | undefined;
  /** The service creates the tables that the steps fill. */
  readonly startsFirst?: boolean;
  readonly vars: Readonly<Record<string, string>>;
  /** The values of the variables to which `vars` refers and which are not set. They are never written. */
  readonly secretEnv?: Readonly<Record<string, string>>;
  readonly before: readonly WrittenStep[];
  /** The servers that `before` needs. */
  readonly usedBefore?: readonly string[];
  /** A single one is written as `trigger`. A job or a worker has none. */
  readonly operations: Readonly<Record<string, readonly WrittenStep[]>>;
  readonly mode: 'job' | 'service';
  readonly usesScheduler: boolean;
  /** The servers to start, as in `Address.server`. */
  readonly servers: readonly string[];
  /** The servers that only the program's start or the setup needs. */
  readonly idle: readonly string[];
  readonly lockSystem: string | undefined;
  /** The names or globs of the locks under test. */
  readonly lockNames?: readonly string[] | undefined;
  /** Globs for the records that may be the lock, best first. */
  readonly lockCandidates?: readonly string[];
  readonly unit?: AppFile['app']['unit'];
  readonly periodMs?: number | undefined;
  /** What `serial` is to leave out, with the reason. */
  readonly ignore?: ReadonlyMap<string, string>;
  readonly timeout: string | undefined;
  readonly atMostOnce: readonly AtMostOnce[];
  /** The servers that are not in `servers` were seen to be unused. */
  readonly final: boolean;
}

/** Such as `POST /login`. It has no query, which may hold a secret. */
export function stepText({ http, method }: WrittenStep): string {
  const request = method === undefined ? http : `${method} ${http.replace(/^\w+:\/\/[^/]*/, '')}`;
  return request.replace(/\?.*/s, '');
}

/** Names each after the method and the path of its last step, such as `post-orders-pay`. */
export function namedOperations(
  lists: readonly (readonly WrittenStep[])[],
): AppFileDraft['operations'] {
  const named = new Map<string, readonly WrittenStep[]>();
  for (const steps of lists) {
    const text = stepText(steps.at(-1) ?? { http: 'request' }).replaceAll(/\$\{[^}]*\}/g, '');
    const [method, ...words] = text.toLowerCase().match(/(?<![a-z\d])[a-z]+(?![a-z\d])/g) ?? [];
    const stem = [method, ...words.slice(-3)].join('-').slice(0, 50);
    let name = stem;
    for (let count = 2; named.has(name); count += 1) name = `${stem}-${count}`;
    named.set(name, steps);
  }
  return Object.fromEntries(named);
}

/** The name of each server in the file. */
export function channelsOf({ servers, lockSystem }: AppFileDraft): ReadonlyMap<string, string> {
  const channels = new Map<string, string>();
  for (const server of servers) {
    const isFirstDatabase = databases.includes(server) && ![...channels.values()].includes('db');
    const word = isFirstDatabase ? 'db' : server.replace(/^http:[^a-z]*/, '').slice(0, 25);
    const taken = ['', lockChannel, 'env', 'port', 'files', ...channels.values()];
    const name = taken.includes(word) ? `api${channels.size}` : word;
    channels.set(server, server === lockSystem ? lockChannel : name);
  }
  return channels;
}

/** The variables that point at a temporary server, or else at nothing. */
export function redirected(draft: AppFileDraft): readonly (Address & { readonly value: string })[] {
  const channels = channelsOf(draft);
  return draft.addresses.flatMap((address) => {
    const channel = channels.get(address.server);
    const value = templateFor(address, channel);
    const isNeeded =
      !draft.final ||
      channel !== undefined ||
      address.source !== undefined ||
      address.mentioned === true;
    return value === undefined || !isNeeded ? [] : [{ ...address, value }];
  });
}

function callerContent({ vars, before, operations }: AppFileDraft): object {
  const spelled = (step: WrittenStep): unknown =>
    Object.keys(step).length === 1 ? step.http : step;
  const lists = Object.entries(operations).map(
    ([name, steps]) =>
      [name, steps.length === 1 ? steps.map(spelled)[0] : steps.map(spelled)] as const,
  );
  return {
    vars: Object.keys(vars).length === 0 ? undefined : vars,
    before: before.length === 0 ? undefined : before.map(spelled),
    ...(lists.length > 1 ? { operations: Object.fromEntries(lists) } : { trigger: lists[0]?.[1] }),
  };
}

function contentOf(draft: AppFileDraft): object {
  const { name, command, cwd, envFile, mode, timeout, port } = draft;
  const on = databaseChannel(draft);
  const env = {
    ...draft.defaults,
    ...Object.fromEntries(redirected(draft).map(({ variable, value }) => [variable, value])),
    ...Object.fromEntries(draft.ownPorts.map((variable) => [variable, ownPortOf(variable)])),
  };
  const steps = draft.steps.map((step) =>
    isSqlFile(step) ? { sql: { on, file: step } } : { command: literal(step) },
  );
  return {
    version: 1,
    name,
    app: {
      command,
      cwd: cwd || undefined,
      mode,
      port,
      env_file: envFile && [envFile],
      env,
      ...callerContent(draft),
      enqueue: draft.enqueue && literal(draft.enqueue),
      unit: draft.unit,
      period: draft.periodMs && `${draft.periodMs / 1000}s`,
      timeout,
    },
    ...serversContent(draft),
    prepare:
      steps.length === 0 ? undefined : [...(draft.startsFirst ? [{ start: 'app' }] : []), ...steps],
    prepareInputs:
      draft.startsFirst === true || steps.length === 0 ? undefined : draft.prepareInputs,
    invariants: invariantsOf(draft),
  };
}

function serversContent(draft: AppFileDraft): object {
  const { at, servers, idle, lockSystem, lockNames } = draft;
  const dependencies = [...channelsOf(draft)].flatMap(([server, channel]) => {
    const optional = idle.includes(server) || undefined;
    const own = { type: server.replace(/:.*/, ''), at: oneOrList(at.get(server)), optional };
    return channel === lockChannel ? [] : [[channel, own] as const];
  });
  const ofLock = at.get(lockSystem ?? '');
  const members = quorums.includes(lockSystem ?? '') ? ofLock?.length : undefined;
  const leftOut = [...at].flatMap(([server, own]) => (servers.includes(server) ? [] : own));
  const refused = [...draft.refused, ...leftOut.map((one) => fixedAddressOf(one).address)];
  return {
    lock: lockSystem && {
      system: lockSystem,
      at: oneOrList(ofLock),
      members,
      name: oneOrList(lockNames),
    },
    dependencies: dependencies.length === 0 ? undefined : Object.fromEntries(dependencies),
    allowAddresses: draft.allowAddresses,
    refuseAddresses: refused.length === 0 ? undefined : refused,
  };
}

function oneOrList(texts: readonly string[] = []): string | readonly string[] | undefined {
  return texts.length > 1 ? texts : texts[0];
}

function invariantsOf({ ignore = new Map<string, string>(), atMostOnce }: AppFileDraft): object {
  const ignored = [...ignore].map(([name, reason]) =>
    Object.assign(new Scalar(name), { comment: ` ${reason}` }),
  );
  const serial = { name: 'same-as-serial', bodies: true };
  return [
    { serial: ignored.length === 0 ? serial : { ...serial, ignore: ignored } },
    { 'no-errors': { name: 'no-new-errors' } },
    ...atMostOnce.map((one) => ({ 'at-most-once': one })),
  ];
}

const comments: Readonly<Record<string, string>> = {
  env_file: 'Provides the variables that are not set below or in your environment.',
  env: 'Each instance gets its own proxies to the temporary servers.\n Nothing listens on ${port.unused}: the program did not use those servers.',
  port: 'Each instance listens on it, in a network of its own.',
  trigger: 'Sent once to each instance. To give the second another request, set b.trigger.',
  before:
    'What each caller does before the race. It keeps its cookies and the values of "capture".',
  operations: 'Any two of them that conflict are tested, and each against itself.',
  enqueue:
    'Adds one task, and runs once for each instance. For two different tasks, use ${task}: 1 or 2.',
  unit: 'What each instance does once in a trial: a tick of its timer, a task from its queue, or a term.',
  period: 'The period of its rarest job. Raise it if you add a rarer one.',
  timeout: 'The longest wait for a start or a request.',
  lock: 'The server of the lock. If it has a "name", no other lock is tested.',
  dependencies: 'Temporary servers. An HTTP stub answers 200 and {}; change that with "respond".',
  refuseAddresses:
    'The program tried these, and fencepost has no such server. If it needs one, declare a dependency of type "process".',
  prepare: 'Runs once. Every trial starts from the data that it leaves.',
  prepareInputs:
    'Later tests reuse that data until one of these files changes. Add any other file that the steps read.',
  invariants:
    'serial: concurrent runs must leave the same data, and give the same answers, as runs one after the other.\n If a column may differ, as a count of attempts does, add: ignore: [table.column]\n Add your own, such as: - sql: { name: in-stock, on: db, query: SELECT * FROM stock WHERE n < 0, rows: 0 }',
};

function databaseChannel(draft: AppFileDraft): string | undefined {
  return [...channelsOf(draft)].find(([server]) => databases.includes(server))?.[1];
}

function secondCallerComment({ vars }: AppFileDraft): Readonly<Record<string, string>> {
  const own = Object.entries({
    user: 'SECOND_USER',
    password: "'${env.SECOND_PASSWORD}'",
    idempotency_key: 'SECOND_KEY',
  }).flatMap(([name, value]) => (name in vars ? `${name}: ${value}` : []));
  if (own.length === 0) return {};
  return {
    vars: `To test a second user too, create that account in "prepare", and complete this line:\n b: { vars: { ${own.join(', ')} } }`,
  };
}

/** Empty if the file names them all. The records of a queue exist during each task, but are no lock. */
export function candidatesText(draft: AppFileDraft): string {
  const { lockCandidates = [], lockNames = [], lockSystem, unit } = draft;
  if (unit === 'task' || lockCandidates.every((name) => lockNames.includes(name))) return '';
  const steps = lockSystem === undefined ? ', once its server is declared under "lock"' : '';
  return `${lockCandidates.join(', ')} (for lock.name${steps}; the first covers the most writes of data)`;
}

function candidatesComment(draft: AppFileDraft): Readonly<Record<string, string>> {
  const text = candidatesText(draft);
  const key = draft.lockSystem === undefined ? 'dependencies' : 'lock';
  return text === '' ? {} : { [key]: `${comments[key] ?? ''}\n Candidates: ${text}` };
}

function isOneLine(name: string, map: YAMLMap): boolean {
  const isRule =
    map.items.length === 1 && ['json', 'regex', 'header', 'cookie'].some((key) => map.has(key));
  if (map.has('ignore')) return false;
  return isRule || map.has('type') || /^(?:sql|serial|no-errors|at-most-once)$/.test(name);
}

export function draftText(draft: AppFileDraft): string {
  const texts: Readonly<Record<string, string | undefined>> = {
    ...comments,
    ...secondCallerComment(draft),
    ...candidatesComment(draft),
    invariants: comments['invariants']?.replace('on: db', `on: ${databaseChannel(draft) ?? 'db'}`),
  };
  const document = new Document(contentOf(draft), { compat: 'yaml-1.1' });
  visit(document, {
    Pair(_, { key, value }, parents) {
      if (!isScalar(key)) return;
      const name = String(key.value);
      const comment = parents.length <= 4 ? texts[name] : undefined;
      if (comment !== undefined)
        key.commentBefore = ` ${name === 'env' && !JSON.stringify(value).includes('port.unused') ? comment.replace(/\n.*/, '') : comment}`;
      key.spaceBefore = parents.length === 2 && comment !== undefined;
      if (isSeq(value)) value.flow = /^(?:command|env_file|name|at|refuseAddresses)$/.test(name);
      if (isMap(value)) value.flow = isOneLine(name, value);
    },
  });
  return document
    .toString({ lineWidth: 0, singleQuote: true, flowCollectionPadding: true })
    .replaceAll(/(?<=[{,] )'on':/g, 'on:');
}

/** The servers of these channels. */
export function serversAt(draft: AppFileDraft, channels: readonly string[]): readonly string[] {
  return [...channelsOf(draft)].flatMap(([server, own]) => (channels.includes(own) ? server : []));
}
