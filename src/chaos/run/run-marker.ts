/**
 * The mark of a run on a live target: a lock of its own, which a second run there finds taken. Two
 * runs at once would meet each other's faults and blame them on the lock. It is a lease: a run that
 * was killed lets go by itself.
 */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { FencepostError, PermissionError, TargetError } from '../../domain/errors.ts';
import type { OwnerToken } from '../../domain/lock/holder.ts';
import { urlWithoutPassword } from '../../domain/full-url.ts';
import { displayTarget, type Target } from '../../domain/target.ts';
import { stringToText } from '../../domain/text.ts';
import type { Grant, LockClient, LockProtocol } from '../protocol/protocol.ts';
import { requestTimeoutMs } from './timing.ts';
import type { UndoJournal } from '../recovery/undo-journal.ts';
import type { ChaosSystems } from '../systems.ts';

/** The only record of a run that is not under its own prefix. */
export const markerName = 'fencepost-run-marker';

const leaseMs = 15_000;
const renewEveryMs = 5000;
const clientName = 'fencepost-run-marker';

export interface RunMarker {
  /** Why a second run would not be noticed, or was not kept out; undefined: it would be. */
  readonly doubt: string | undefined;
  /** Lets the next run in. Idempotent; never throws: the lease ends by itself. */
  release(): Promise<void>;
}

/**
 * Marks the target for one run, after noting it in the journal. A target that cannot be asked is not marked: the run will say so.
 * @throws {TargetError} `target-in-use` another run is on it: nothing was touched
 */
export async function markTarget(
  systems: ChaosSystems,
  target: Target,
  runId: string,
  journal: Pick<UndoJournal, 'will' | 'done'>,
): Promise<RunMarker> {
  const protocol = await systems.openProtocol('unfenced', target.kind);
  let client: LockClient;
  try {
    client = await protocol.connect({ target, requestTimeoutMs, clientName, mutation: undefined });
  } catch (error) {
    if (error instanceof TargetError || error instanceof PermissionError) {
      return unmarked(error.message);
    }
    throw error;
  }
  const nonce = randomBytes(4).toString('hex');
  const owner = stringToText(`${runId} on ${hostname()}, pid ${process.pid}, ${nonce}`);
  const what = `the marker of the run on ${displayTarget(target)}`;
  const url = urlWithoutPassword(target);
  const entry = journal.will(what, { type: 'release-marker', target: url, owner });
  const done = (): void => {
    journal.done(entry);
  };
  const released = async (): Promise<void> => {
    if (systems.supportOf(target.kind).recordsReleases === true)
      await forgetRelease(protocol, target);
    done();
  };
  const taken = await client.acquire({ lock: markerName, owner, leaseMs, waitMs: 0 });
  if (taken.outcome === 'ok') return new HeldMarker(client, taken.grant, released);
  if (taken.outcome === 'fail') done();
  await client.close();
  if (taken.code === 'busy') throw await inUse(protocol, target);
  return unmarked(`its marker "${markerName}" could not be written: ${taken.code}`);
}

/** Takes the marker of a run that is over from the target, if it is still there. */
export async function removeMarker(
  systems: ChaosSystems,
  target: Target,
  owner: OwnerToken,
): Promise<void> {
  const protocol = await systems.openProtocol('unfenced', target.kind);
  const [remove] = Object.values(protocol.interventions ?? {});
  // Without one, its lease ends it.
  await remove?.({ target, requestTimeoutMs, clientName }, markerName, owner);
}

/** Deletes the records that releasing the marker left for observers. */
async function forgetRelease(protocol: LockProtocol, target: Target): Promise<void> {
  try {
    const observer = await protocol.observe({ target, requestTimeoutMs, clientName });
    await observer.cleanUp(`${markerName}.`);
    await observer.close();
  } catch (error) {
    // A note without a meaning may stay; a run must not fail of it.
    if (!(error instanceof FencepostError)) throw error;
  }
}

function unmarked(why: string): RunMarker {
  const doubt = `another run on this target would not be noticed: ${why}`;
  return { doubt, release: () => Promise.resolve() };
}

async function inUse(protocol: LockProtocol, target: Target): Promise<TargetError> {
  const observer = await protocol.observe({ target, requestTimeoutMs, clientName });
  try {
    const state = await observer.state(markerName);
    const who = state.kind === 'held' ? `run ${state.owner}` : 'another run, which is just ending,';
    return new TargetError(`${who} is active on ${displayTarget(target)}`, {
      code: 'target-in-use',
      hint: `wait for that run to finish; the marker of a killed run expires after ${leaseMs / 1000} s`,
      definite: true,
    });
  } finally {
    await observer.close();
  }
}

class HeldMarker implements RunMarker {
  readonly #client: LockClient;
  readonly #grant: Grant;
  readonly #released: () => Promise<void>;
  readonly #timer: NodeJS.Timeout;
  #renewing: Promise<void> = Promise.resolve();
  #doubt: string | undefined;
  #releasing: Promise<void> | undefined;

  constructor(client: LockClient, grant: Grant, released: () => Promise<void>) {
    this.#released = released;
    this.#client = client;
    this.#grant = grant;
    this.#timer = setInterval(() => {
      this.#renewing = this.#renew();
    }, renewEveryMs);
    this.#timer.unref();
  }

  get doubt(): string | undefined {
    return this.#doubt;
  }

  release(): Promise<void> {
    this.#releasing ??= this.#end();
    return this.#releasing;
  }

  /** A fault of the run itself may take it away: the run goes on, and says so. */
  async #renew(): Promise<void> {
    const reply = await this.#client.renew(markerName, this.#grant, leaseMs);
    if (reply.outcome !== 'fail') return;
    this.#doubt ??= `the marker of this run was lost (${reply.code}): another run may have used the target`;
  }

  async #end(): Promise<void> {
    clearInterval(this.#timer);
    await this.#renewing;
    await this.#client.release(markerName, this.#grant);
    await this.#client.close();
    await this.#released();
  }
}
