/** Connections to the independent servers of a Redlock, asked all at once, each with a small deadline. */
import { TargetError, UsageError } from '../../../domain/errors.ts';
import { displayTarget } from '../../../domain/target.ts';
import { runScript, type ScriptReply } from './client.ts';
import {
  serverConnection,
  type ClientOptions,
  type RedisArgument,
  type ServerConnection,
} from '../client/outcomes.ts';

/** A server that is slow must not use up the lease while the others have answered. */
const deadlineShare = 3;

export class RedlockNodes {
  /** In the order of the target. The first keeps what must be in one place. */
  readonly connections: readonly [ServerConnection, ...ServerConnection[]];

  constructor(connections: readonly [ServerConnection, ...ServerConnection[]]) {
    this.connections = connections;
  }

  /** The least number of servers that no two holders can have at once. */
  get majority(): number {
    return Math.floor(this.connections.length / 2) + 1;
  }

  /** One script on every server; the replies in the order of the servers. */
  script(
    script: string,
    keys: readonly string[],
    args: readonly RedisArgument[],
  ): Promise<readonly ScriptReply[]> {
    return Promise.all(
      this.connections.map((connection) => runScript(connection, script, keys, args)),
    );
  }

  close(): void {
    for (const connection of this.connections) connection.close();
  }
}

/**
 * Connects to all servers of the target.
 * @throws {UsageError} `protocol-target` when the target is no `redlock://`
 * @throws {TargetError | PermissionError} when fewer than a majority can be reached
 */
export async function openRedlockNodes(options: ClientOptions): Promise<RedlockNodes> {
  const { target, requestTimeoutMs } = options;
  if (target.kind !== 'redlock') {
    throw new UsageError(`${displayTarget(target)} is not a set of independent Redis servers`, {
      code: 'protocol-target',
      hint: 'this protocol runs on redlock:// targets',
      definite: true,
    });
  }
  const each = {
    ...options,
    requestTimeoutMs: Math.ceil(requestTimeoutMs / deadlineShare),
  };
  const [first, ...rest] = target.endpoints;
  const nodes = new RedlockNodes([
    serverConnection(each, first),
    ...rest.map((endpoint) => serverConnection(each, endpoint)),
  ]);
  // No lease is running yet, so the first connection gets the full timeout.
  const failures = (
    await Promise.all(nodes.connections.map((connection) => connection.open(requestTimeoutMs)))
  ).flatMap((failure) => failure ?? []);
  const [failure] = failures;
  if (failure === undefined || nodes.connections.length - failures.length >= nodes.majority)
    return nodes;
  nodes.close();
  if (failures.length === 1) throw failure;
  throw new TargetError(
    `${failures.length} of ${nodes.connections.length} servers of ${displayTarget(target)} cannot be reached: ${failure.message}`,
    { code: 'target-unreachable', cause: failure, definite: true },
  );
}
