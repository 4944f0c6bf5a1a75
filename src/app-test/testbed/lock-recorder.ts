/** Reads each lock once while the program holds it, as `fencepost show` would. The checklist's audit checks them. */
import { FencepostError } from '../../base/domain/errors.ts';
import { known, valueOf } from '../../base/domain/known.ts';
import type { Target } from '../../base/domain/target.ts';
import { stringToText } from '../../base/domain/text.ts';
import { testedLock } from '../../locks/audit/tested-locks.ts';
import type { Backend } from '../../locks/backend.ts';
import { unrecognized, type LockSnapshot } from '../../locks/model/lock.ts';

/** Each read delays the program. Locks whose names have an ID are all alike. */
const maxReads = 8;

export class LockRecorder {
  readonly #open: (target: Target) => Promise<Backend>;
  readonly #locks = new Map<string, LockSnapshot>();
  #reads = 0;

  constructor(open: (target: Target) => Promise<Backend>) {
    this.#open = open;
  }

  get locks(): readonly LockSnapshot[] {
    return [...this.#locks.values()];
  }

  /** A lock that cannot be read is left out, and the audit then says that it saw none. */
  async read(
    target: Target,
    { name, leaseMs }: { readonly name: string; readonly leaseMs: number | undefined },
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#locks.has(name) || this.#reads >= maxReads) return;
    this.#reads += 1;
    let backend: Backend | undefined;
    try {
      backend = await this.#open(target);
      const lock = await backend.inspect({ name: stringToText(name) }, signal);
      if (lock !== undefined && isHeld(lock))
        this.#locks.set(name, testedLock(withSessionTimeout(lock, leaseMs)));
    } catch (error) {
      if (!(error instanceof FencepostError)) throw error;
    } finally {
      await backend?.close();
    }
  }
}

function isHeld({ state, recognition }: LockSnapshot): boolean {
  return ['held', 'no-ttl'].includes(state) && recognition.convention !== unrecognized;
}

/** The proxy has seen the timeout, even if the server does not report it. */
function withSessionTimeout(lock: LockSnapshot, leaseMs: number | undefined): LockSnapshot {
  const { lease } = lock;
  if (lease.kind !== 'session' || leaseMs === undefined) return lock;
  return { ...lock, lease: { ...lease, timeoutMs: known(valueOf(lease.timeoutMs) ?? leaseMs) } };
}
