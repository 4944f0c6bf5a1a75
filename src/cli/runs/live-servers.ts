/** Names the user's servers before `run` or `test` uses them, and asks about those that were not typed. */
import { GuardRefused } from '../../base/domain/errors.ts';
import { redactUrl } from '../../base/domain/redact.ts';
import { displayTarget, type Target } from '../../base/domain/target.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { urlsOfEnvironment } from '../chosen-targets.ts';
import type { Io } from '../io.ts';
import { askLine } from '../prompts.ts';
import type { TargetOptions } from '../target-options.ts';
import { namesServers } from './lab-options.ts';
import type { ChaosOptions } from './options.ts';

export interface LiveServer {
  /** Such as `lock service`. */
  readonly role: string;
  /** Without credentials. */
  readonly address: string;
  /** Where the address came from, unless the command line chose it. */
  readonly impliedBy?: string | undefined;
}

/** @throws {GuardRefused} `not-confirmed` */
export async function confirmLiveServers(
  target: Target | undefined,
  resourceUrl: string | undefined,
  options: ChaosOptions & { readonly resource?: string },
  io: Io,
): Promise<void> {
  const servers = target === undefined ? [] : [liveLockService(target, options, io)];
  if (resourceUrl !== undefined) {
    const impliedBy = options.resource === undefined ? 'FENCEPOST_RESOURCE' : undefined;
    servers.push({ role: 'database', address: serverAddress(resourceUrl), impliedBy });
  }
  announceServers(servers, io);
  if (options.dryRun !== true && servers.some(({ impliedBy }) => impliedBy !== undefined))
    await confirmOnTerminal('use --lab, or choose the servers with --target and --resource', io);
}

export function liveLockService(target: Target, options: TargetOptions, io: Io): LiveServer {
  const server = { role: 'lock service', address: displayTarget(target) };
  if (namesServers(options)) return server;
  const fromEnvironment = urlsOfEnvironment(io) !== undefined;
  return { ...server, impliedBy: fromEnvironment ? 'FENCEPOST_TARGET' : 'the current context' };
}

/** Omits the account, and the options, which may hold a token. */
export function serverAddress(url: string): string {
  if (!URL.canParse(url)) return redactUrl(url);
  const { protocol, host, pathname } = new URL(url);
  // The path of a webhook is a secret.
  return `${protocol}//${host}${protocol.startsWith('http') ? '' : pathname}`;
}

export function announceServers(servers: readonly LiveServer[], io: Io): void {
  for (const { role, address, impliedBy } of servers) {
    const origin = impliedBy === undefined ? '' : ` (from ${impliedBy})`;
    io.err(`fencepost: ${printable(`live ${role}: ${address}${origin}`)}\n`);
  }
}

/** Whether stderr and stdin are terminals, as a prompt requires. */
export function canAsk(io: Io): boolean {
  return io.errIsTerminal && io.inIsTerminal;
}

/**
 * Does nothing without a terminal.
 * @throws {GuardRefused} `not-confirmed`
 */
export async function confirmOnTerminal(hint: string, io: Io): Promise<void> {
  if (!canAsk(io)) return;
  const answer = await askLine('Data on these servers may be changed. Continue? [y/N] ', io);
  if (/^y(?:es)?$/i.test(answer.trim())) return;
  throw new GuardRefused('not confirmed; nothing was changed', {
    code: 'not-confirmed',
    hint,
  });
}
