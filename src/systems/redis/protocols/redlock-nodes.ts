/** Connections to the Redlock servers, which are queried in parallel with a short timeout. */
import { TargetError, UsageError } from '../../../base/domain/errors.ts';
import { displayTarget } from '../../../base/domain/target.ts';
import { runScript, type ScriptReply } from './client.ts';
import {
  serverConnection,
  type ClientOptions,
  type RedisArgument,
  type ServerConnection,
} from '../client/outcomes.ts';
import { majorityOf } from '../backend/topologies/redlock-votes.ts';

/** Divides the request timeout so that one slow server cannot use up the lease. */
const deadlineShare = 3;

export class RedlockNodes {
  /** In target order. The first server stores any state that must be centralized. */
  readonly connections: readonly [ServerConnection, ...ServerConnection[]];

  constructor(connections: readonly [ServerConnection, ...ServerConnection[]]) {
    this.connections = connections;
  }

  get majority(): number {
    return majorityOf(this.connections.length);
  }

  /** Runs a script on every server and returns the replies in server order. */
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
 * @throws {UsageError} `protocol-target` if the target is not `redlock://`
 * @throws {TargetError | PermissionError} if fewer than a majority are reachable
 */
export async function openRedlockNodes(options: ClientOptions): Promise<RedlockNodes> {
  const { target, requestTimeoutMs } = options;
  if (target.kind !== 'redlock') {
    throw new UsageError(`${displayTarget(target)} is not a set of independent Redis servers`, {
      code: 'protocol-target',
      hint: 'this lock protocol requires a redlock:// target',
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
    {
      code: 'target-unreachable',
      hint: 'start those servers, or correct their addresses in the target',
      cause: failure,
      definite: true,
    },
  );
}
