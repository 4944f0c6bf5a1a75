/** A relay that puts the restrictions of a hosted service in front of real Redis servers. */
import { connect, type Socket } from 'node:net';
import { bytesToText } from '../../../../../src/base/domain/text.ts';
import { keyOf, slotOf } from '../../../../../src/systems/redis/client/hash-slot.ts';
import { respFraming } from '../../../../../src/systems/redis/framing.ts';
import { listen, type TestServer } from '../../../../helpers/tcp.ts';

/** Commands are written as `ROLE` or `CLIENT LIST`. Scripts cannot call them either. */
export interface Restrictions {
  readonly absent?: readonly string[];
  readonly refused?: readonly string[];
  /** Returns the value to report for a field of INFO, or undefined to omit the field. */
  readonly info?: (field: string, value: string) => string | undefined;
  readonly scriptsNeedKeys?: boolean;
  /** Runs a script on the shard of its first key, wherever its other keys are. */
  readonly ignoresCrossSlot?: boolean;
  /** NUMSUB and SHARDNUMSUB report the same subscribers. */
  readonly hasOneChannelSet?: boolean;
  readonly trackingNeedsResp3?: boolean;
}

export interface Imitation extends TestServer {
  readonly url: string;
  /** How often a client has sent a request after it had received all of its replies. */
  roundTrips(): number;
  readonly commands: readonly string[];
}

/** Strings have one character for each byte. */
type Words = readonly [string, ...string[]];
type Shard = (words: readonly string[]) => Promise<string>;

/** With several ports, each key is on one of them, and a script sees only its own shard. */
export async function imitate(ports: readonly number[], limits: Restrictions): Promise<Imitation> {
  let roundTrips = 0;
  const commands: string[] = [];
  const server = await listen((client) => {
    let written = Promise.resolve();
    let waiting = 0;
    const write = (reply: Promise<string> | string, done?: () => void): void => {
      written = written.then(async () => {
        client.write(await reply, 'latin1');
        done?.();
      });
    };
    const shards = ports.map((port) => openShard(port, client.setNoDelay(), write));
    onFrames(client, (frame) => {
      const [name = '', ...args] = stringsOf(frame);
      if (waiting === 0) roundTrips += 1;
      waiting += 1;
      commands.push(name.toUpperCase());
      write(answer([name.toUpperCase(), ...args], shards, limits), () => (waiting -= 1));
    });
  });
  const url = `redis://127.0.0.1:${server.port}`;
  return { ...server, url, commands, roundTrips: () => roundTrips };
}

function onFrames(socket: Socket, handle: (frame: string) => void): void {
  const splitter = respFraming.splitter();
  socket.on('data', (bytes: Buffer) => {
    for (const frame of splitter.push(bytes)) handle(frame.toString('latin1'));
  });
}

const message = /^(?:>|\*[34]\r\n\$\d\r\n[ps]?message\r\n)/;

function openShard(port: number, client: Socket, push: (frame: string) => void): Shard {
  const socket = connect(port, '127.0.0.1').setNoDelay();
  const waiting: ((reply: string) => void)[] = [];
  socket.on('error', () => client.destroy()).on('close', () => client.destroy());
  client.on('close', () => socket.destroy());
  onFrames(socket, (frame) => {
    ((message.test(frame) ? undefined : waiting.shift()) ?? push)(frame);
  });
  return (words) =>
    new Promise((resolve) => {
      waiting.push(resolve);
      socket.write(array(words.map(bulk)), 'latin1');
    });
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const array = (items: readonly string[]): string => `*${items.length}\r\n${items.join('')}`;

/** All strings of a frame, at any depth. */
function stringsOf(frame: string): string[] {
  const strings: string[] = [];
  const header = /\$(\d+)\r\n/g;
  for (let found = header.exec(frame); found !== null; found = header.exec(frame)) {
    const start = header.lastIndex;
    header.lastIndex += Number(found[1]);
    strings.push(frame.slice(start, header.lastIndex));
  }
  return strings;
}

async function answer(words: Words, shards: readonly Shard[], limits: Restrictions) {
  const error = errorFor(words, limits);
  if (error !== undefined) return `-${error}\r\n`;
  const [name, first = '', ...rest] = words;
  if (name === 'EVAL' || name === 'EVAL_RO')
    return route([name, restrictScript(limits) + first, ...rest], shards, limits);
  if (name === 'PUBSUB' && limits.hasOneChannelSet === true)
    return route([name, first.replace(/^SHARD/i, ''), ...rest], shards, limits);
  const reply = await route(words, shards, limits);
  const { info } = limits;
  if (name !== 'INFO' || info === undefined || !reply.startsWith('$')) return reply;
  return bulk(
    stringsOf(reply)
      .join('')
      .replaceAll(/^([^#:\r\n]+):(.*)\r\n/gm, (_, field: string, value: string) => {
        const reported = info(field, value);
        return reported === undefined ? '' : `${field}:${reported}\r\n`;
      }),
  );
}

function errorFor([name, first = '', second, third]: Words, limits: Restrictions) {
  const isIn = (list: readonly string[] = []): boolean =>
    list.includes(name) || list.includes(`${name} ${first.toUpperCase()}`);
  if (isIn(limits.absent)) return `ERR unknown command '${name}'`;
  if (isIn(limits.refused))
    return `NOPERM this user has no permissions to run the '${name.toLowerCase()}' command`;
  if (limits.scriptsNeedKeys === true && name.startsWith('EVAL') && second === '0')
    return 'ERR Lua scripts without any input keys are not supported.';
  if (limits.trackingNeedsResp3 === true && first === 'TRACKING' && third === 'REDIRECT')
    return 'ERR Client tracking with REDIRECT is not supported';
  return undefined;
}

/** A prefix for a script, without a line break, that hides the same commands from it. */
function restrictScript({ absent = [], refused = [] }: Restrictions): string {
  const names = [...absent, ...refused].map((name) => `['${name}'] = true`);
  if (names.length === 0) return '';
  return `local real, hidden = redis, {${names.join(', ')}}
    local function restrict(call) return function(name, ...)
      local upper = string.upper(name)
      if hidden[upper] or hidden[upper .. ' ' .. string.upper(tostring((...)))] then return call('absent') end
      return call(name, ...)
    end end
    local redis = setmetatable({call = restrict(real.call), pcall = restrict(real.pcall)}, {__index = real}); `.replaceAll(
    '\n',
    ' ',
  );
}

const everywhere = /^(?:AUTH|SELECT|HELLO|CLIENT|PING|SCRIPT|FLUSHALL|DBSIZE)$/;

async function route(words: Words, shards: readonly Shard[], limits: Restrictions) {
  const [name, cursor = ''] = words;
  if (shards.length === 1 || /SUBSCRIBE|PUBLISH/.test(name)) return shardAt(shards, 0)(words);
  if (name === 'SCAN' && /^\d+$/.test(cursor)) return scan(words, shards);
  if (!everywhere.test(name)) return routeByKey(words, shards, limits);
  const replies = await Promise.all(shards.map((shard) => shard(words)));
  const total = replies.reduce((sum, reply) => sum + Number(reply.slice(1)), 0);
  return name === 'DBSIZE' && !Number.isNaN(total) ? `:${total}\r\n` : (replies[0] ?? '');
}

function shardAt(shards: readonly Shard[], number: number): Shard {
  const shard = shards[number % shards.length];
  if (shard === undefined) throw new Error(`there is no shard ${number}`);
  return shard;
}

/** Scans one shard after the other. The remainder of the cursor is the number of the shard. */
async function scan([name, given, ...rest]: Words, shards: readonly Shard[]): Promise<string> {
  const count = shards.length;
  const at = Number(given) % count;
  const own = String(Math.floor(Number(given) / count));
  const reply = await shardAt(shards, at)([name, own, ...rest]);
  if (reply.startsWith('-')) return reply;
  const [cursor, ...keys] = stringsOf(reply);
  const next = cursor === '0' ? (at + 1) % count : Number(cursor) * count + at;
  return array([bulk(String(next)), array(keys.map(bulk))]);
}

async function routeByKey(words: Words, shards: readonly Shard[], limits: Restrictions) {
  const [name, , keyCount] = words;
  const args = words.slice(1).map((word) => Buffer.from(word, 'latin1'));
  const declared = name.startsWith('EVAL') ? args.slice(2, 2 + Number(keyCount)) : [];
  const slots = new Set(declared.map((key) => slotOf(bytesToText(key))));
  if (slots.size > 1 && limits.ignoresCrossSlot !== true)
    return "-CROSSSLOT Keys in request don't hash to the same slot\r\n";
  const key = keyOf([name, ...args]);
  return shardAt(shards, key === undefined ? 0 : slotOf(key))(words);
}
