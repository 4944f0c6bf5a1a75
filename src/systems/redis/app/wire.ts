/** Decodes a client's RESP2 or RESP3 connection. A record is `DATABASE:KEY`. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { exists, getKeyIndexes, hasFlag } from '@ioredis/commands';
import { getOrInsert } from '../../../base/domain/get-or-insert.ts';
import { bytesToText } from '../../../base/domain/text.ts';
import { injectedMessage } from '../../../chaos/proxy/injected-error.ts';
import { maskName } from '../../../chaos/proxy/mask.ts';
import type {
  ClientFrame,
  OpenWireProxy,
  ProxyRoutes,
  ServerFrame,
  WireCodec,
  WireReply,
  WireRequest,
} from '../../../chaos/proxy/wire.ts';
import { asDefaultAccount, type AnyLogin } from './any-login.ts';
import { isHelperKey, isHousekeeping } from './housekeeping.ts';
import { redirection, rewriteAddresses } from './rewrite-addresses.ts';
import { Subscriptions, subscriptionOf, type Subscription } from './subscriptions.ts';
import { respFraming } from '../framing.ts';
import { tcpWireProxy } from '../../../chaos/proxy/tcp-proxy.ts';
import { accessOf, effectOf, joinAccess, mayWriteNothing } from './write-effects.ts';

const controlCommands =
  /^(?:auth|hello|info|client|select|ping|quit|reset|script|command|multi|discard|unwatch|cluster|sentinel|role|asking|readonly|readwrite)$/;
/** A command and its first argument. */
const setupCommand = /^(?:config get|function (?:load|list)|module list|acl whoami|echo .*)$/s;
const scriptCall = /^(?:eval|evalsha|fcall)(?:_ro)?$/;
const datalessCommand = /^(?:s?publish|pubsub|time|info)$/;
const crossesDatabases = /^(?:move|copy|migrate)$/;
const namesKeysInOptions = /^(?:sort|georadius)/;
/** Commands that take one key and any number of values. */
const singleKey = /^(?:hm?set|hdel|[lr]push|[szx]add|[sz]rem)$/;
const tlsHandshake = 0x16;
const lineFeed = 0x0a;
/** Keys and arguments beyond this number are not examined. */
const maxArguments = 64;
/** Longer owner tokens are compared by this prefix. */
export const maxTokenBytes = 512;

interface Pending {
  readonly request: WireRequest;
  /** The options of a SET command, in lower case. */
  readonly setOptions: readonly string[];
  failed?: boolean;
}

export class RedisCodec implements WireCodec {
  readonly serial = true;
  readonly #requests = respFraming.splitter();
  readonly #replies = respFraming.splitter();
  readonly #pending: (Pending | Subscription)[] = [];
  readonly #subscriptions = new Subscriptions();
  /** Of the first request with each text. */
  readonly #shapes = new Map<string, Pick<WireRequest, 'text' | 'access'>>();
  #database = 0;
  #started = false;
  #watches = false;
  /** The commands since MULTI. */
  #queued: WireRequest[] | undefined;
  readonly #routes: ProxyRoutes | undefined;
  readonly #accounts: readonly string[] | undefined;

  /** @param accounts those of a temporary server, which accepts every other login */
  constructor(routes?: ProxyRoutes, accounts?: readonly string[]) {
    this.#accounts = accounts;
    this.#routes = routes;
  }

  fromClient(chunk: Buffer): readonly ClientFrame[] {
    if (!this.#started && chunk[0] === tlsHandshake) throw new Error('it uses TLS');
    this.#started = true;
    return this.#requests.push(chunk).map((bytes) => {
      const { words, count } = argumentsOf(bytes);
      const [name, ...args] = words;
      const command = name?.toString('latin1').toLowerCase();
      if (command === undefined) return { bytes };
      const subscription = subscriptionOf(command, count - 1);
      if (subscription !== undefined) {
        this.#pending.push(subscription);
        return { bytes, subscribes: !command.includes('unsubscribe') };
      }
      if (command === 'client' && /^reply (?:off|skip)$/i.test(args.join(' ')))
        throw new Error('it turns replies off with CLIENT REPLY');
      const pending: Pending = {
        request: this.#decode(command, args),
        setOptions:
          command === 'set' ? args.slice(2).map((arg) => arg.toString('latin1').toLowerCase()) : [],
      };
      this.#pending.push(pending);
      const fail = (): Buffer => {
        pending.failed = true;
        // Like a failed EXEC, DISCARD drops the queue and the watched keys.
        const harmless = command === 'exec' ? 'DISCARD' : 'PING';
        return Buffer.from(`*1\r\n$${harmless.length}\r\n${harmless}\r\n`);
      };
      const isLogin = this.#accounts !== undefined && pending.request.effect === 'control';
      return {
        bytes: isLogin ? asDefaultAccount(bytes, this.#accounts) : bytes,
        request: pending.request,
        fail,
      };
    });
  }

  fromServer(chunk: Buffer): readonly ServerFrame[] {
    return this.#replies.push(chunk).map((frame) => {
      const pending = this.#answeredBy(frame);
      const bytes = pending?.failed === true ? Buffer.from(`-ERR ${injectedMessage}\r\n`) : frame;
      return {
        bytes:
          this.#routes === undefined
            ? bytes
            : rewriteAddresses(bytes, pending?.request.text, this.#routes),
        completed: pending === undefined ? [] : [[pending.request, withEffect(bytes, pending)]],
      };
    });
  }

  #answeredBy(frame: Buffer): Pending | undefined {
    const [oldest] = this.#pending;
    if (oldest !== undefined && 'kind' in oldest) {
      if (this.#subscriptions.completes(oldest, frame)) this.#pending.shift();
      return undefined;
    }
    if (this.#subscriptions.takePush(frame)) return undefined;
    if (oldest?.request.text === 'RESET') this.#subscriptions.clear();
    this.#pending.shift();
    return oldest;
  }

  #decode(command: string, args: readonly Buffer[]): WireRequest {
    if (command === 'select') this.#database = Number(args[0]?.toString()) || 0;
    const queued = this.#queued;
    if (command === 'multi') this.#queued = [];
    if (['exec', 'discard', 'reset'].includes(command)) this.#queued = undefined;
    const watched = this.#watches;
    if (/^(?:watch|unwatch|exec|discard|reset)$/.test(command)) this.#watches = command === 'watch';
    if (controlCommands.test(command)) return { text: command.toUpperCase(), effect: 'control' };
    const request = this.#withSharedShape(decodeCommand(command, args, this.#database));
    if (queued === undefined) return request;
    if (command === 'exec') return transaction(queued, watched);
    queued.push(request);
    return { text: 'queued command', effect: 'control' };
  }

  /** A trace keeps every request, and those of a batch differ only in their keys and values. */
  #withSharedShape(request: WireRequest): WireRequest {
    const { text, access } = request;
    const shape = getOrInsert(this.#shapes, text, () => ({ text, ...(access && { access }) }));
    return isDeepStrictEqual(shape.access, access) ? Object.assign(request, shape) : request;
  }
}

function transaction(commands: readonly WireRequest[], watched: boolean): WireRequest {
  const conditions = commands.map(({ condition }) => condition);
  const named = commands.flatMap(({ records }) => records ?? []);
  const isHidden = watched || conditions.includes('hidden');
  return {
    ...(!conditions.includes(undefined) && { condition: isHidden ? 'hidden' : 'none' }),
    text: `EXEC (${[...new Set(commands.map(({ text }) => text))].join(', ')})`,
    effect: commands.some(({ effect }) => effect === 'write') ? 'write' : 'read',
    access: joinAccess(commands, watched),
    unreported: commands.every(({ effect, unreported }) => effect !== 'write' || unreported),
    records: named.slice(0, maxArguments),
    confined: named.length <= maxArguments && commands.every(({ confined }) => confined),
    tokens: commands.flatMap(({ tokens }) => tokens ?? []),
  };
}

function decodeCommand(command: string, args: readonly Buffer[], database: number): WireRequest {
  const known = exists(command);
  const words = args
    .slice(0, maxArguments)
    .map((arg) => bytesToText(arg.subarray(0, maxTokenBytes)));
  // getKeyIndexes allocates as many indexes as a key count in the arguments claims.
  const bounded = words.map((word) => (Number(word) > maxArguments ? String(maxArguments) : word));
  const indexes = known ? getKeyIndexes(command, bounded) : [0];
  const keys = indexes.flatMap((index) => words[index] ?? []);
  const isScript = scriptCall.test(command);
  const tokens = words.filter((_, index) => !indexes.includes(index) && !(isScript && index < 2));
  // A script that declares no keys receives them as arguments.
  const named = isScript && keys.length === 0 ? tokens : keys;
  return {
    text: [labelOf(command, args), ...new Set(keys.map(maskName))].join(' '),
    ...writeFacts(command, keys, tokens, args),
    setup:
      setupCommand.test(`${command} ${words[0]?.toLowerCase() ?? ''}`) ||
      isHousekeeping(command, keys),
    records: named.filter((key) => !isHelperKey(key)).map((key) => `${database}:${key}`),
    confined: known && isConfined(command, args, keys),
    // `filter` leaves room for 16 more elements.
    tokens: tokens.slice(),
    ...conditionOf(command, tokens),
    ...(datalessCommand.test(command) && { usesNoData: true }),
    awaitsReplicas: command.startsWith('wait'),
    blocking: command.startsWith('wait') || (known && hasFlag(command, 'blocking')),
  };
}

function writeFacts(
  command: string,
  keys: readonly string[],
  values: readonly string[],
  args: readonly Buffer[],
): Pick<WireRequest, 'effect' | 'access' | 'unreported'> {
  const writes = !exists(command) || !isRead(command);
  const readsMore =
    !exists(command) || namesKeysInOptions.test(command) || !isConfined(command, args, keys);
  const fields =
    args.length <= maxArguments && /^h(?:m?set|incrby(?:float)?)$/.test(command)
      ? values
      : undefined;
  return {
    effect: writes ? 'write' : 'read',
    access: { ...accessOf(keys, writes, fields), readsMore },
    unreported: writes && mayWriteNothing(command, values),
  };
}

/** Of a command that was cut off at `maxArguments`, only one with a single key names them all. */
function isConfined(command: string, args: readonly Buffer[], keys: readonly string[]): boolean {
  if (scriptCall.test(command) || crossesDatabases.test(command)) return false;
  return args.length > maxArguments ? singleKey.test(command) : keys.length > 0;
}

/** The options with which SET compares the value or its digest. An absent key equals nothing. */
const comparison = /^ifd?(?:eq|ne)$/i;

function conditionOf(
  command: string,
  tokens: readonly string[],
): Pick<WireRequest, 'condition' | 'unconditional' | 'onlyReplaces'> {
  if (scriptCall.test(command)) return { unconditional: false, condition: 'hidden' };
  // The first token of SET is its value.
  const options = command === 'set' ? tokens.slice(1) : tokens;
  const has = (option: RegExp): boolean => options.some((word) => option.test(word));
  if (command.endsWith('nx') || has(/^nx$/i)) return { unconditional: false };
  if (command === 'set' && has(comparison))
    return { unconditional: false, onlyReplaces: has(/^ifd?eq$/i) };
  const unconditional = /^(?:m?set|p?setex)$/.test(command);
  return { unconditional, onlyReplaces: has(/^xx$/i), condition: 'none' };
}

function isRead(command: string): boolean {
  return hasFlag(command, 'readonly') || /^(?:time|echo|watch|pubsub)$/.test(command);
}

/** EVAL and EVALSHA of one script get the same label. */
function labelOf(command: string, [first = Buffer.alloc(0)]: readonly Buffer[]): string {
  if (command.startsWith('fcall')) return `FCALL ${bytesToText(first)}`;
  if (!scriptCall.test(command)) return bytesToText(Buffer.from(command.toUpperCase(), 'latin1'));
  const sha = command.startsWith('evalsha')
    ? bytesToText(first).toLowerCase()
    : createHash('sha1').update(first).digest('hex');
  return `EVAL ${sha.slice(0, 8)}`;
}

/** The name of a command with one argument more than is examined, and the number of all its words. */
function argumentsOf(frame: Buffer): { words: readonly Buffer[]; count: number } {
  if (frame.toString('latin1', 0, 1) !== '*') {
    const inline = frame.toString('latin1').match(/\S+/g) ?? [];
    return { words: inline.map((word) => Buffer.from(word, 'latin1')), count: inline.length };
  }
  const words: Buffer[] = [];
  const first = frame.indexOf(lineFeed) + 1;
  for (let at = first; at < frame.length && words.length < maxArguments + 2;) {
    const start = frame.indexOf(lineFeed, at) + 1;
    const length = Number(frame.toString('latin1', at + 1, start));
    if (start === 0 || !(length >= 0)) throw new Error('it is not a Redis command');
    words.push(frame.subarray(start, start + length));
    at = start + length + 2;
  }
  return { words, count: Number(frame.toString('latin1', 1, first)) };
}

function withEffect(frame: Buffer, pending: Pending): WireReply {
  const reply = replyOf(frame, pending);
  return { ...reply, effect: effectOf(pending.request, reply) };
}

function replyOf(frame: Buffer, { request: { text }, setOptions }: Pending): WireReply {
  const head = frame.toString('latin1', 0, 40);
  const [, error] = /^-([A-Z]*)/.exec(head) ?? [];
  if (error !== undefined) {
    const resend = error === 'NOSCRIPT' || redirection.test(head);
    return { text: `error ${error}`, status: resend ? 'resend' : 'rejected', isError: true };
  }
  const isNil = /^(?:[$*]-1|_)/.test(head);
  if (isNil || text.startsWith('SET ')) {
    const done = text.startsWith('SET ') ? wasSet(setOptions, isNil) : !text.startsWith('EXEC ');
    return {
      text: isNil ? 'nil' : 'ok',
      status: done ? 'accepted' : 'rejected',
      ...(isNil && done && { isEmpty: true }),
    };
  }
  return countReply(head, text);
}

function countReply(head: string, text: string): WireReply {
  // The number of subscribers depends on how many processes run, and not on the data.
  if (/^S?PUBLISH\b/.test(text)) return { text: 'ok', status: 'accepted' };
  const [, flag] = /^:([01])\r/.exec(head) ?? [];
  const rejected = flag === '0' && /^(?:[HM]?SETNX|DEL|P?EXPIRE) /.test(text);
  return {
    text: flag === undefined ? 'ok' : `returned ${flag}`,
    status: rejected ? 'rejected' : 'accepted',
  };
}

/** With GET, the reply is the previous value. */
function wasSet(options: readonly string[], isNil: boolean): boolean {
  if (!options.includes('get') || options.some((one) => /^(?:xx|ifd?eq)$/.test(one))) return !isNil;
  return isNil || !options.includes('nx');
}

export const openProxy: OpenWireProxy = async (
  server: Parameters<OpenWireProxy>[0] & AnyLogin,
  valve,
  routes,
) => {
  const accounts = await server.readAccounts?.();
  return tcpWireProxy(() => new RedisCodec(routes, accounts))(server, valve, routes);
};
