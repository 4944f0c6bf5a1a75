/**
 * Follows the subscriptions of a connection. In RESP2, a pushed message looks like any array, so only
 * the state of the connection separates it from a reply.
 */
import { parseResp } from './resp-tree.ts';

/** A SUBSCRIBE or UNSUBSCRIBE command. The server confirms each channel separately. */
export interface Subscription {
  /** The prefix of the command: `p` for patterns, `s` for shard channels, or none. */
  readonly kind: string;
  /** Undefined if it unsubscribes from every channel of its kind. */
  confirmationsLeft: number | undefined;
}

const confirmation = /^[*>]3\r\n\$\d+\r\n([ps]?)(un)?subscribe\r\n/;
const message = /^\*[34]\r\n\$\d+\r\n[ps]?message\r\n/;

/** @returns undefined for any other command */
export function subscriptionOf(command: string, channels: number): Subscription | undefined {
  const [, kind] = /^([ps]?)(?:un)?subscribe$/.exec(command) ?? [];
  if (kind === undefined) return undefined;
  return { kind, confirmationsLeft: channels === 0 ? undefined : channels };
}

export class Subscriptions {
  /** Channels by kind. */
  readonly #channels = new Map<string, Set<string | undefined>>();

  /** Takes a frame that arrives while `command` is the oldest. @returns whether it is its last */
  completes(command: Subscription, frame: Buffer): boolean {
    // Anything but a confirmation or a message is an error, or QUEUED.
    if (!this.#confirm(frame)) return !this.takePush(frame);
    if (command.confirmationsLeft === undefined) return !this.#channels.get(command.kind)?.size;
    command.confirmationsLeft -= 1;
    return command.confirmationsLeft === 0;
  }

  /** Whether the server sent this frame without a request. */
  takePush(frame: Buffer): boolean {
    const head = frame.toString('latin1', 0, 40);
    const isPush = head.startsWith('>');
    const subscribed = [...this.#channels.values()].some(({ size }) => size > 0);
    // The server ends a shard subscription itself when the slot moves.
    return (isPush || subscribed) && (this.#confirm(frame) || isPush || message.test(head));
  }

  clear(): void {
    this.#channels.clear();
  }

  /** @returns whether the frame is a confirmation */
  #confirm(frame: Buffer): boolean {
    const [, kind, ends] = confirmation.exec(frame.toString('latin1', 0, 40)) ?? [];
    if (kind === undefined) return false;
    const channel = parseResp(frame).children?.[1]?.text;
    const channels = this.#channels.get(kind) ?? new Set();
    if (ends === undefined) channels.add(channel);
    else channels.delete(channel);
    this.#channels.set(kind, channels);
    return true;
  }
}
