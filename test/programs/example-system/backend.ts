/**
 * A grant is an empty file named `LOCK@TOKEN`. Each grant has a new token, so deleting the file by
 * name is an atomic compare-and-delete.
 */
import { access, constants, opendir, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { systemCode } from '../../../src/base/domain/errors.ts';
import { globMatcher } from '../../../src/base/domain/glob.ts';
import { known, unknown } from '../../../src/base/domain/known.ts';
import type {
  IdentityRecord,
  LockDetail,
  LockRef,
  LockSnapshot,
} from '../../../src/locks/model/lock.ts';
import type { ReleaseResult } from '../../../src/locks/model/release.ts';
import type { Ability, ServerInfo } from '../../../src/locks/model/server-info.ts';
import { displayTarget, type Target } from '../../../src/base/domain/target.ts';
import { stringToText } from '../../../src/base/domain/text.ts';
import type { Backend } from '../../../src/locks/backend.ts';

export interface FileBackend extends Backend {
  readonly folder: string;
}

const reason = 'a lock file stores only a name and a token';
const no = { can: false, reason } as const;
const server = { endpoint: 'localhost', role: known('standalone') };
const columns = {
  NAME: 'The file name before the @.',
  OWNER: 'The file name after the @.',
  STATE: 'Always no-ttl.',
  TTL: reason,
  HELD: reason,
  WAITERS: reason,
  FENCE: reason,
};

export function openFileBackend(target: Target): FileBackend {
  const folder = `/${target.path}`;
  return {
    folder,
    kind: target.kind,
    display: displayTarget(target),
    columns,
    probe: () => probe(folder),
    list({ pattern }) {
      const tally = { read: 0, others: 0, hidden: 0, holes: [] };
      const matches = globMatcher([pattern ?? '*'], 'exact');
      async function* locks(): AsyncIterable<LockSnapshot> {
        for await (const file of await opendir(folder)) {
          const lock = parseLock(file.name);
          tally.read += 1;
          if (lock === undefined) tally.others += 1;
          else if (matches(lock.ref.name)) yield lock;
        }
      }
      return { locks: locks(), tally };
    },
    inspect: (ref) => inspect(folder, ref),
    history: () => ({ records: Readable.from([]), completeness: () => unknown(reason) }),
    sample: () =>
      Promise.resolve({
        outcome: 'not-applicable',
        note: reason,
        windowMs: 0,
        observations: [],
        neededMs: unknown(reason),
        renewals: unknown(reason),
      }),
    preview: ({ ref }) => ({
      possible: { can: true },
      deletes: [{ record: ref.name, condition: 'its token is unchanged' }],
      atomicity: 'one unlink call',
      next: unknown(reason),
      alsoFalls: known([]),
      raisesFence: undefined,
      wakes: [],
      warnings: [],
    }),
    async preflight() {
      const write = await writeAccess(folder);
      return write.can ? { result: 'ok' } : { result: 'denied', reason: write.reason };
    },
    release: (seen) => release(folder, seen),
    follow: { unsupported: 'the folder is not watched for changes' },
    cleaning: no,
    close: () => Promise.resolve(),
  };
}

export function writeAccess(folder: string): Promise<Ability> {
  return access(folder, constants.W_OK).then(
    () => ({ can: true }),
    () => ({ can: false, reason: `${folder} is not writable` }),
  );
}

async function probe(folder: string): Promise<ServerInfo> {
  const write = await writeAccess(folder);
  return {
    server,
    version: unknown(reason),
    topology: known('standalone'),
    clusterId: known(folder),
    writable: write,
    healthy: known({ can: true }),
    clockOffsetMs: known(0),
    capabilities: {
      release: write,
      hold: no,
      endSession: no,
      history: no,
      clients: no,
      waiters: no,
    },
  };
}

function parseLock(file: string): LockDetail | undefined {
  const [, name, token] = /^(.+)@(\w+)$/.exec(file) ?? [];
  if (name === undefined || token === undefined) return undefined;
  return {
    ref: { name: stringToText(name) },
    identity: { expect: `f1.${token}`, record: file as IdentityRecord },
    holders: known([{ owner: stringToText(token), place: unknown(reason), holds: 1 }]),
    recognition: {
      convention: 'file',
      title: 'lock file',
      confidence: 'high',
      candidates: [],
      forced: false,
    },
    state: 'no-ttl',
    mode: 'exclusive',
    lease: { kind: 'never' },
    fence: { kind: 'none' },
    waiters: { kind: 'unknown', reason },
    heldForMs: unknown(reason),
    server,
    helpers: [],
    notes: [],
    evidence: [],
    facts: {},
  };
}

async function inspect(folder: string, { name }: LockRef): Promise<LockDetail | undefined> {
  for await (const file of await opendir(folder)) {
    const lock = parseLock(file.name);
    if (lock?.ref.name === name) return lock;
  }
  return undefined;
}

async function release(folder: string, { ref, identity }: LockSnapshot): Promise<ReleaseResult> {
  if (identity === undefined) throw new Error('the snapshot has no grant');
  const reply = await unlink(join(folder, identity.record)).then(
    () => 'OK',
    (error: unknown) => systemCode(error, 'unlink failed'),
  );
  const result = { reply, fenceRaisedTo: undefined };
  if (reply === 'OK') return { ...result, outcome: 'released', woken: known(0) };
  if (reply !== 'ENOENT') return { ...result, outcome: 'refused', reason: reply };
  const now = (await inspect(folder, ref))?.identity?.expect;
  return now === undefined
    ? { ...result, outcome: 'already-gone' }
    : { ...result, outcome: 'changed-hands', now };
}
