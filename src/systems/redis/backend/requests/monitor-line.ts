/** Reads what a line of MONITOR does to its keys. The result has no value of any key. Pure. */
import { parseText, type Text } from '../../../../base/domain/text.ts';

/**
 * - `create`: a write that succeeds only if the key is absent
 * - `probe`: a read that shows only whether the key exists, or for how long
 * - `replace`: a write that also sets a TTL
 */
export type Effect = 'create' | 'probe' | 'read' | 'expire' | 'replace' | 'write' | 'remove';

export interface KeyCommand {
  readonly effect: Effect;
  /** The command, without its arguments. */
  readonly name: string;
  readonly key: Text;
  /** For a command that can treat one field of a hash as a lock. */
  readonly field?: Text | undefined;
  /** The TTL that a `create` would set. */
  readonly leaseMs?: number | undefined;
}

export interface MonitorLine {
  /** By the server's clock, in epoch milliseconds. */
  readonly atMs: number;
  readonly database: number;
  /** The client's address, or `lua` for a command of the script that was started last. */
  readonly source: string;
  readonly startsScript: boolean;
  /** The name that this command gives to its connection. */
  readonly clientName: Text | undefined;
  /** Empty for a command that no lock uses. */
  readonly commands: readonly KeyCommand[];
}

const commandsByEffect: Readonly<Record<Effect, string>> = {
  create: 'SETNX MSETNX HSETNX',
  probe: 'EXISTS HEXISTS SISMEMBER TTL PTTL',
  read: 'GET GETRANGE STRLEN MGET HGET HMGET HGETALL HLEN HKEYS HVALS SCARD SMEMBERS ZCARD ZCOUNT ZSCORE ZRANK ZRANGE ZRANGEBYSCORE LLEN LINDEX LRANGE',
  expire: 'EXPIRE PEXPIRE EXPIREAT PEXPIREAT HEXPIRE HPEXPIRE',
  replace: 'SETEX PSETEX',
  write:
    'GETSET MSET APPEND INCR INCRBY INCRBYFLOAT DECR DECRBY HSET HMSET HINCRBY HINCRBYFLOAT SADD ZADD ZINCRBY LPUSH RPUSH LPOP RPOP RPOPLPUSH LMOVE LREM SPOP ZPOPMIN XADD',
  remove: 'DEL UNLINK GETDEL DELEX DELIFEQ RENAME HDEL SREM ZREM',
};
const effects = new Map(
  Object.entries(commandsByEffect).flatMap(([effect, names]) =>
    names.split(' ').map((name) => [name, effect as Effect] as const),
  ),
);
/** For a command with several keys: the distance between two of them. */
const keySteps = new Map(
  Object.entries({ EXISTS: 1, MGET: 1, DEL: 1, UNLINK: 1, MSET: 2, MSETNX: 2 }),
);
const withField = /^(?:HSETNX|HDEL|HEXISTS)$/;
const script = /^(?:EVAL|EVALSHA|FCALL)(?:_RO)?$/;

const heading = /^(\d+\.\d+) \[(\d+) (\S+)\] "(\w+)"/;
const maxWords = 32;
const maxKeyChars = 1024;

/** Undefined for a line of an unknown form. */
export function parseMonitorLine(line: string): MonitorLine | undefined {
  const [start, seconds, database, source = '', word = ''] = heading.exec(line) ?? [];
  if (start === undefined) return undefined;
  const name = word.toUpperCase();
  const isRead = name === 'SET' || name === 'CLIENT' || effects.has(name);
  const words = isRead ? quotedWords(line, start.length) : [];
  return {
    atMs: Number(seconds) * 1000,
    database: Number(database),
    source,
    startsScript: script.test(name),
    clientName: name === 'CLIENT' ? givenName(words) : undefined,
    commands: commandsOf(name, words),
  };
}

function givenName([subcommand = '', name = '']: readonly string[]): Text | undefined {
  return subcommand.toUpperCase() === 'SETNAME' ? textOf(name) : undefined;
}

function commandsOf(name: string, words: readonly string[]): readonly KeyCommand[] {
  const [key, field = ''] = words;
  if (key === undefined || key.length > maxKeyChars) return [];
  if (name === 'SET') return [{ ...setCommand(words.slice(2)), key: textOf(key) }];
  const effect = effects.get(name);
  if (effect === undefined) return [];
  const step = keySteps.get(name);
  if (step !== undefined)
    return words.flatMap((one, at) => (at % step === 0 ? { effect, name, key: textOf(one) } : []));
  const isOfField = withField.test(name) && field.length <= maxKeyChars;
  return [{ effect, name, key: textOf(key), field: isOfField ? textOf(field) : undefined }];
}

function setCommand(words: readonly string[]): Omit<KeyCommand, 'key'> {
  const options = words.map((word) => word.toUpperCase());
  const at = options.findIndex((word) => /^[EP]X(?:AT)?$/.test(word));
  if (!options.includes('NX')) return { effect: at === -1 ? 'write' : 'replace', name: 'SET' };
  const unitMs = { EX: 1000, PX: 1 }[options[at] ?? ''];
  return { effect: 'create', name: 'SET NX', leaseMs: unitMs && unitMs * Number(options[at + 1]) };
}

/** A regular expression would overflow the stack on a large value. */
function quotedWords(line: string, from: number): readonly string[] {
  const words: string[] = [];
  let start = line.indexOf('"', from) + 1;
  while (start > 0 && words.length < maxWords) {
    let end = start;
    while (end < line.length && line[end] !== '"') end += line[end] === '\\' ? 2 : 1;
    words.push(line.slice(start, end));
    start = line.indexOf('"', end + 1) + 1;
  }
  return words;
}

const otherEscapes: Readonly<Record<string, string>> = {
  '\\"': '"',
  '\\a': '\\x07',
  '\\b': '\\x08',
};

/** The copy keeps the engine from retaining the whole line, with its values, behind a slice. */
function textOf(word: string): Text {
  const copy = Buffer.from(word, 'latin1').toString('latin1');
  return parseText(copy.replace(/\\./g, (escape) => otherEscapes[escape] ?? escape));
}
