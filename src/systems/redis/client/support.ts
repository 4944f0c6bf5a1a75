/**
 * What a server supports. A command is answered, refused for this account, or absent from the server.
 * Each connection learns this from the replies that it gets, so it costs no request.
 */
import { TargetError, type FencepostError } from '../../../base/domain/errors.ts';
import { known, unknown, type Known, type Unknown } from '../../../base/domain/known.ts';
import { isAclRefusal, isUnknownCommand, rootCause, tolerated } from './errors.ts';
import type { Command, Transport } from './command.ts';

/** Whether the command itself was rejected before it ran, whatever its keys. */
export function isCommandUnavailable(reply: unknown): boolean {
  if (!(reply instanceof Error)) return false;
  const { message } = rootCause(reply);
  if (/user_script|(?:from|in|running|executing the) (?:lua )?script/i.test(message)) return false;
  return isUnknownCommand(reply) || (isAclRefusal(reply) && message.includes(' command'));
}

/** Each service words its restrictions differently, so any unclassified error reply counts. */
export function isRejection(error: unknown): boolean {
  if (isAclRefusal(error) || isUnknownCommand(error)) return true;
  return error instanceof TargetError && error.code === 'server-error';
}

/** What still works on a server that lacks a command or a field of INFO. */
const fallbacks: Readonly<Record<string, string>> = {
  'CLIENT LIST': 'renewals still show whether a holder is alive',
  'OBJECT IDLETIME': 'a recording still shows hold times',
  'PUBSUB NUMSUB': 'queues of waiters are still read',
  pubsub_channels: 'the channels of known libraries are still read',
  run_id: 'a release still compares the lock atomically',
};

/** The result for something that no permission can provide. */
export function absent(reason: string, name: string): Unknown {
  const fallback = fallbacks[name];
  return unknown(fallback === undefined ? reason : `${reason}, but ${fallback}`);
}

const withSubcommands = /^(?:ACL|CLIENT|CLUSTER|CONFIG|OBJECT|PUBSUB|SENTINEL|SLOWLOG)$/;

/**
 * Why a command has no result.
 * @param command as in `CONFIG GET maxmemory`
 * @throws the error if it does not concern the command, such as a lost connection
 */
export function whyUnanswered(error: Error, command: string): Unknown {
  if (!isRejection(error)) throw error;
  const words = command.split(' ');
  const name = words.slice(0, withSubcommands.test(words[0] ?? '') ? 2 : 1).join(' ');
  const permission = `+${name.toLowerCase().replace(' ', '|')}`;
  if (isUnknownCommand(error)) return absent(`the server has no ${name} command`, name);
  return isAclRefusal(error)
    ? unknown(`${command} was refused`, `grant ${permission}`)
    : unknown(`${command}: ${error.message}`);
}

/** Parses a reply. The result is unknown if the command was refused or is absent. */
export function answered<T>(
  reply: unknown,
  command: string,
  parse: (reply: unknown, command: string) => T,
): Known<T> {
  return reply instanceof Error ? whyUnanswered(reply, command) : known(parse(reply, command));
}

/** Whether the server has no sharded channels. Redis 6 refuses a subcommand before it looks it up. */
export function lacksShardedChannels(reply: Error): boolean {
  return isUnknownCommand(reply) || rootCause(reply).message.includes('or its subcommand');
}

/** Commands that only add evidence. Once the server has lacked one, it is not sent again. */
const optional = /^(?:INFO|ROLE|HELLO|TIME|DBSIZE|CLIENT|OBJECT|MEMORY|PUBSUB)$/;

/** What a key proxy forwards. A script could miss keys on its other shards. */
const singleKeyReads = new Set(
  'TYPE PTTL EXISTS GET GETRANGE STRLEN HLEN HGET HGETALL HSCAN LLEN LINDEX LRANGE SCARD SRANDMEMBER SSCAN ZCARD ZRANGE ZSCAN PING'.split(
    ' ',
  ),
);

/** `page` scans the keyspace, `keys` reads keys that may be on several shards, and `slot` keys of one. */
export type ScriptKind = 'page' | 'keys' | 'slot';
export type ScriptCommand = 'EVAL_RO' | 'EVAL';

/** A write between a script and its verification can cause one mismatch on a single server. */
const maxMismatches = 3;

export class ServerSupport {
  /** The peer routes by key and disconnects on any command that it lacks, as twemproxy does. */
  isKeyProxy = false;
  readonly #display: string;
  readonly #absent = new Map<string, FencepostError>();
  /** Some services run only scripts that declare their keys, which a page script cannot do. */
  readonly #rejectedScripts = new Set<`${ScriptKind} ${ScriptCommand}`>();
  #mismatches = 0;

  constructor(display: string) {
    this.#display = display;
  }

  /** The command that runs such a script, or undefined if the keys must be read without one. */
  scriptCommand(kind: ScriptKind): ScriptCommand | undefined {
    const isProxy = this.#absent.has('INFO server') && this.#absent.has('ROLE ');
    if (this.isKeyProxy || isProxy) return undefined;
    if (kind !== 'slot' && this.#mismatches >= maxMismatches) return undefined;
    const commands = ['EVAL_RO', 'EVAL'] as const;
    return commands.find((command) => !this.#rejectedScripts.has(`${kind} ${command}`));
  }

  noteRejectedScript(kind: ScriptKind, command: ScriptCommand): void {
    this.#rejectedScripts.add(`${kind} ${command}`);
  }

  /**
   * Whether a script could see every key. Behind one endpoint for several shards, it sees one shard.
   * @param inScript DBSIZE at the end of the script
   * @param afterScript DBSIZE as the next command
   */
  verifyScript(inScript: unknown, afterScript: unknown): boolean {
    const isCounted = typeof inScript === 'number' && typeof afterScript === 'number';
    if (!isCounted) this.#mismatches = maxMismatches;
    else this.#mismatches = inScript === afterScript ? 0 : this.#mismatches + 1;
    return this.#mismatches === 0;
  }

  /** Wraps a new socket, which may lead to another server. Absent commands get their error locally. */
  learnFrom(socket: Transport): Transport {
    this.#absent.clear();
    return {
      send: async (command, how) => {
        const absence = this.#absenceOf(command);
        if (absence !== undefined) throw absence;
        return socket.send(command, how).catch((error: unknown) => {
          this.#note(command, error);
          throw error;
        });
      },
      sendAll: async (commands, how) => {
        const absences = commands.map((command) => this.#absenceOf(command));
        const sent = commands.filter((_, at) => absences[at] === undefined);
        const replies = await socket.sendAll(sent, how);
        for (const [at, command] of sent.entries()) this.#note(command, replies[at]);
        let next = 0;
        return absences.map((absence) => absence ?? replies[next++]);
      },
    };
  }

  #note(command: Command, reply: unknown): void {
    if (isUnknownCommand(reply) && optional.test(command[0]))
      this.#absent.set(nameOf(command), tolerated(reply));
  }

  #absenceOf(command: Command): FencepostError | undefined {
    const [name] = command;
    if (this.isKeyProxy && !singleKeyReads.has(name)) {
      const message = `${name} is unavailable because ${this.#display} is a proxy, such as twemproxy`;
      return new TargetError(message, {
        code: 'unknown-command',
        hint: '`fencepost show NAME` works through the proxy. For other commands, connect to the Redis servers behind it.',
        definite: true,
      });
    }
    return this.#absent.size > 0 && optional.test(name)
      ? this.#absent.get(nameOf(command))
      : undefined;
  }
}

function nameOf([name, subcommand = '']: Command): string {
  return `${name} ${String(subcommand)}`;
}
