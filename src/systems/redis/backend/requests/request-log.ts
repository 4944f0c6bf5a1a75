/**
 * Counts what each client does to each key. MONITOR shows no replies, so a script is judged by the
 * commands that it ran, and a conditional write by whether the key had been removed. Pure.
 */
import { groupBy } from '../../../../base/domain/group-by.ts';
import { parseText, type Text } from '../../../../base/domain/text.ts';
import type { SampledClient } from '../../../../locks/model/requests.ts';
import type { Effect, KeyCommand, MonitorLine } from './monitor-line.ts';

/** The requests of one connection for one key, in one role. */
export interface SampledCount extends Pick<SampledClient, 'address' | 'role' | 'command'> {
  count: number;
  /** Only a conditional write can have taken the lock without showing it. */
  readonly isCreate: boolean;
  /** It asks whether the key exists, or it runs a script that changes nothing. */
  readonly isCheck: boolean;
  resetsTtl: boolean;
  lastAtMs: number;
  /** The deadline that the key has if the last request created it. */
  impliedDeadlineMs: number | undefined;
}

export interface KeyLog {
  readonly key: Text;
  readonly field: Text | undefined;
  /** Since the last removal. By role and address. */
  readonly counts: Map<string, SampledCount>;
  readonly takers: Set<Text>;
  isRemoved: boolean;
}

/** One command, or one script with its commands. */
interface Request {
  readonly address: Text;
  readonly atMs: number;
  readonly isScript: boolean;
  readonly commands: KeyCommand[];
}

/** An EXPIRE that follows an attempt within this time belongs to it. */
const sameAttemptMs = 100;
const changes: readonly Effect[] = ['create', 'expire', 'replace', 'write', 'remove'];

export function logId(key: Text, field?: Text): string {
  return field === undefined ? key : `${key}\n${field}`;
}

export class RequestLog {
  /** By `logId`. */
  readonly keys = new Map<string, KeyLog>();
  /** By address, for the connections that were named during the sample. */
  readonly clientNames = new Map<string, Text>();
  readonly #database: number;
  readonly #addresses = new Map<string, Text>();
  #script: Request | undefined;

  constructor(database: number) {
    this.#database = database;
  }

  add({ atMs, database, source, startsScript, clientName, commands }: MonitorLine): void {
    const own = database === this.#database ? commands : [];
    if (source === 'lua') {
      this.#script?.commands.push(...own);
      return;
    }
    this.finish();
    const address = this.#addressOf(source);
    if (clientName !== undefined) this.clientNames.set(address, clientName);
    if (startsScript) this.#script = { address, atMs, isScript: true, commands: [] };
    else this.#record({ address, atMs, isScript: false, commands: [...own] });
  }

  /** Counts the script that was started last. */
  finish(): void {
    if (this.#script !== undefined) this.#record(this.#script);
    this.#script = undefined;
  }

  /** A copy, because a slice would retain its line. */
  #addressOf(source: string): Text {
    const address = this.#addresses.get(source) ?? parseText(Buffer.from(source).toString());
    this.#addresses.set(address, address);
    return address;
  }

  #record(request: Request): void {
    const { commands } = request;
    // HSETNX competes only for its field. Any other command is about the whole key too.
    const ofKeys = commands.filter(
      ({ field, effect }) => field === undefined || effect !== 'create',
    );
    for (const [key, own] of groupBy(ofKeys, (one) => one.key))
      apply(this.#logOf(key, undefined), request, own);
    for (const one of commands)
      if (one.field !== undefined) apply(this.#logOf(one.key, one.field), request, [one]);
  }

  #logOf(key: Text, field: Text | undefined): KeyLog {
    const id = logId(key, field);
    const log = this.keys.get(id) ?? {
      key,
      field,
      counts: new Map(),
      takers: new Set(),
      isRemoved: false,
    };
    this.keys.set(id, log);
    return log;
  }
}

/** @param own the commands of the request for this key */
function apply(log: KeyLog, request: Request, own: readonly KeyCommand[]): void {
  const has = (...wanted: Effect[]): boolean => own.some(({ effect }) => wanted.includes(effect));
  const stores = has('create', 'replace', 'write');
  if (has('remove') && !stores) {
    log.counts.clear();
    log.isRemoved = true;
  } else if (stores && log.isRemoved) {
    // The earlier requests found the lock free.
    log.counts.clear();
    log.takers.add(request.address);
    log.isRemoved = false;
  } else if (stores || !has('expire') || !joinAttempt(log, request)) count(log, request, own);
}

/** @returns whether the same connection has just tried to create the key */
function joinAttempt({ counts }: KeyLog, { address, atMs }: Request): boolean {
  const attempts = counts.get(`attempts ${address}`);
  if (attempts?.isCreate !== true || atMs - attempts.lastAtMs > sameAttemptMs) return false;
  attempts.resetsTtl = true;
  return true;
}

function count({ counts }: KeyLog, request: Request, own: readonly KeyCommand[]): void {
  const { address, atMs, isScript } = request;
  const [role, { name, effect, leaseMs }] = roleOf(request, own);
  const id = `${role} ${address}`;
  const isIdleScript = isScript && !request.commands.some((one) => changes.includes(one.effect));
  const entry = counts.get(id) ?? {
    address,
    role,
    command: isScript ? `${name} in a script` : name,
    count: 0,
    isCreate: effect === 'create',
    isCheck: isIdleScript || (!isScript && name.endsWith('EXISTS')),
    resetsTtl: effect === 'create' && own.some((one) => one.effect === 'expire'),
    lastAtMs: atMs,
    impliedDeadlineMs: undefined,
  };
  entry.count += 1;
  entry.lastAtMs = atMs;
  entry.impliedDeadlineMs = leaseMs === undefined ? undefined : atMs + leaseMs;
  counts.set(id, entry);
}

/** @returns the role, and the command that shows it */
function roleOf(
  { isScript, commands }: Request,
  own: readonly KeyCommand[],
): readonly [SampledClient['role'], KeyCommand] {
  const first = (...wanted: Effect[]): KeyCommand | undefined =>
    own.find(({ effect }) => wanted.includes(effect));
  const [create, write, renewal] = [first('create'), first('write'), first('expire', 'replace')];
  // A semaphore adds its member, counts, and removes it again if there are too many.
  if (write !== undefined) return [first('remove') === undefined ? 'writes' : 'attempts', write];
  if (create !== undefined) return ['attempts', create];
  if (renewal !== undefined) return ['renews', renewal];
  const onlyProbes = isScript && commands.every(({ effect }) => effect === 'probe');
  const [read] = own as readonly [KeyCommand];
  return [onlyProbes && read.name.endsWith('EXISTS') ? 'attempts' : 'reads', read];
}
