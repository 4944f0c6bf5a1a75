/** Reads sessions and ephemeral nodes with `dump`, from the AdminServer or the four-letter word. */
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import type { Target } from '../../../base/domain/target.ts';
import { queryAdminServer } from './admin-server.ts';
import { fourLetterWord } from './four-letter-words.ts';
import { toSessionId } from './admin-replies.ts';

/** One part of a dump. A parser returns undefined if the member does not have the data. */
interface Section<T> {
  readonly name: string;
  readonly adminField: string;
  readonly fromAdmin: (entries: readonly [string, unknown][]) => T | undefined;
  /** Captures the section's text. Requires the next heading, so a truncated reply does not match. */
  readonly pattern: RegExp;
  readonly fromText: (text: string) => T | undefined;
}

/** The live sessions. The caller must have one, so that an empty table means a member keeps none. */
export function readSessionTable(
  target: Target,
  timeoutMs: number,
): Promise<Known<readonly bigint[]>> {
  return readSection(target, timeoutMs, {
    name: 'session table',
    adminField: 'expiry_time_to_session_ids',
    fromAdmin: (entries) => sessionIds(entries.flatMap(([, ids]) => ids)),
    pattern: /^SessionTracker dump:$(.*?)^ephemeral nodes dump:$/ms,
    fromText: (text) => sessionIds(text.match(/\b0x[0-9a-f]+/g) ?? []),
  });
}

/** The paths of a session's ephemeral nodes. */
export function readEphemerals(
  target: Target,
  sessionId: bigint,
  timeoutMs: number,
): Promise<Known<readonly string[]>> {
  return readSection(target, timeoutMs, {
    name: 'list of ephemeral nodes',
    adminField: 'session_id_to_ephemeral_paths',
    fromAdmin: (entries) =>
      entries
        .flatMap(([id, paths]) => (toSessionId(id) === sessionId ? paths : []))
        .filter((path) => typeof path === 'string'),
    pattern: /^ephemeral nodes dump:$(.*?)^Connections dump:$/ms,
    fromText: (text) => parseEphemerals(text, sessionId),
  });
}

/** Returns the section from the first member that reports all of it. */
async function readSection<T>(
  target: Target,
  timeoutMs: number,
  section: Section<T>,
): Promise<Known<T>> {
  const reasons = new Set<string>();
  for await (const reply of dumps(target, timeoutMs)) {
    const value = reply.kind === 'unknown' ? undefined : parseSection(reply.value, section);
    if (value !== undefined) return known(value);
    reasons.add(reply.kind === 'unknown' ? reply.reason : `dump has no complete ${section.name}`);
  }
  return unknown(
    [...reasons].join('; '),
    'enable the AdminServer (admin=PORT in the target) or allow the four-letter word dump',
  );
}

type Dump = string | Readonly<Record<string, unknown>>;

/**
 * Queries each source on demand. A follower lists sessions only in the four-letter word, and may
 * lag behind the leader, so the word is tried last on members whose AdminServer replies.
 */
async function* dumps(target: Target, timeoutMs: number): AsyncGenerator<Known<Dump>> {
  const deferred: number[] = [];
  for (const index of target.endpoints.keys()) {
    const admin = await queryAdminServer(target, index, 'dump', timeoutMs);
    yield admin;
    if (admin.kind === 'unknown') yield await fourLetterWord(target, index, 'dump', timeoutMs);
    else deferred.push(index);
  }
  for (const index of deferred) yield await fourLetterWord(target, index, 'dump', timeoutMs);
}

function parseSection<T>(dump: Dump, section: Section<T>): T | undefined {
  if (typeof dump === 'string') {
    const text = section.pattern.exec(dump)?.[1];
    return text === undefined ? undefined : section.fromText(text);
  }
  const field = dump[section.adminField];
  if (typeof field !== 'object' || field === null) return undefined;
  return section.fromAdmin(Object.entries(field));
}

function sessionIds(values: readonly unknown[]): readonly bigint[] | undefined {
  const ids = values.flatMap((id) => toSessionId(id) ?? []);
  return ids.length === 0 ? undefined : ids;
}

/** Each session is a line `0x…:`, followed by its paths, indented. */
function parseEphemerals(text: string, sessionId: bigint): readonly string[] {
  const paths: string[] = [];
  let ours = false;
  for (const line of text.split('\n')) {
    const id = /^(0x[0-9a-f]+):$/.exec(line)?.[1];
    if (id !== undefined) ours = BigInt(id) === sessionId;
    else if (line.startsWith('\t/')) {
      if (ours) paths.push(line.slice(1));
    } else ours = false;
  }
  return paths;
}
