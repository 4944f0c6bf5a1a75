/**
 * The backend's session and the member that serves it. The session opens on first use and reopens
 * after a loss, because reads are safe to repeat.
 */
import { TargetError } from '../../../base/domain/errors.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { ServerView } from '../../../locks/model/lock.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { openSession, type ZooKeeperSession } from '../client/session.ts';
import type { BackendOptions } from '../../../locks/backend.ts';
import { readMembers, readServerView } from './ensemble.ts';

/** The timeout for monitoring queries. It is short so that a filtered port causes little delay. */
export const memberTimeoutMs = 1_500;

const sessionTimeoutMs = 10_000;

interface Served {
  readonly session: ZooKeeperSession;
  /** A role change disconnects clients, so the role is constant for this session. */
  readonly server: ServerView;
}

export class LazySession {
  readonly #target: Target;
  readonly #options: BackendOptions;
  #opening: Promise<Served> | undefined;
  #live: ZooKeeperSession | undefined;
  #closed = false;

  constructor(target: Target, options: BackendOptions) {
    this.#target = target;
    this.#options = options;
  }

  /**
   * Returns the session once its member has caught up with the leader. A member answers reads from
   * its own copy, which can lack a lock that another member has already granted. A member that
   * is silent or cut off from the leader cannot catch up, and is replaced.
   * @throws {TargetError} unreachable, no quorum, or closed
   */
  async served(): Promise<Served> {
    const served = await this.#connected();
    try {
      return await caughtUp(served);
    } catch (error) {
      if (!(error instanceof TargetError) || this.#target.endpoints.length === 1) throw error;
      served.session.end('the member does not answer');
      return caughtUp(await this.#connected());
    }
  }

  async #connected(): Promise<Served> {
    if (this.#closed) {
      throw new TargetError(
        `fencepost has already closed its connection to ${displayTarget(this.#target)}`,
        {
          code: 'closed',
          definite: true,
        },
      );
    }
    if (this.#live?.lost !== undefined) {
      this.#opening = undefined;
      this.#live = undefined;
    }
    this.#opening ??= this.#open();
    const opening = this.#opening;
    try {
      const served = await opening;
      this.#live = served.session;
      return served;
    } catch (error) {
      if (this.#opening === opening) this.#opening = undefined;
      throw error;
    }
  }

  async session(): Promise<ZooKeeperSession> {
    return (await this.served()).session;
  }

  async #open(): Promise<Served> {
    const target = this.#target;
    try {
      const session = await openSession(target, { ...this.#options, sessionTimeoutMs });
      return { session, server: await readServerView(target, session, memberTimeoutMs) };
    } catch (error) {
      throw await this.#explain(error);
    }
  }

  /** Queries the members for the reason why they refuse sessions. */
  async #explain(error: unknown): Promise<unknown> {
    if (!(error instanceof TargetError) || error.code !== 'target-not-serving') return error;
    const members = await readMembers(this.#target, memberTimeoutMs);
    const reported = members.map(
      ({ member, role, trouble }) =>
        trouble ??
        (role.kind === 'unknown' ? `${member}: ${role.reason}` : `${member} is ${role.value}`),
    );
    return new TargetError(`${error.message}: ${reported.join(', ')}`, {
      code: error.code,
      hint: 'an ensemble requires a majority of its members: start the others',
      cause: error,
      definite: true,
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    try {
      await (await this.#opening)?.session.close();
    } catch {
      // A session that could not be opened needs no closing.
    }
  }
}

async function caughtUp(served: Served): Promise<Served> {
  if (valueOf(served.server.role) !== 'standalone') await served.session.sync();
  return served;
}
