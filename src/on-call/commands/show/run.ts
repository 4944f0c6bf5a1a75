/** Implements `show`: read the lock, observe its lease, read its fencing tokens, render. */
import type { Backend } from '../../../locks/backend.ts';
import {
  exitCodes,
  FencepostError,
  LockChanged,
  type ExitCode,
} from '../../../base/domain/errors.ts';
import type { FenceRecord } from '../../../locks/model/fence.ts';
import { unknown, valueOf } from '../../../base/domain/known.ts';
import { judgeLiveness, seemsAlive } from '../../../locks/model/liveness.ts';
import {
  isOtherRecord,
  unrecognized,
  type LockDetail,
  type LockRef,
} from '../../../locks/model/lock.ts';
import { lockNow } from '../../../locks/model/lock-now.ts';
import { fillOwnerLink, type FilledLink, type OwnerLink } from '../../../locks/model/owner-link.ts';
import { toJsonLine, toJsonText } from '../../../base/platform/terminal/json.ts';
import { detailJson, fenceRecordJson } from '../../reports/json.ts';
import { serverWarnings } from '../../reports/list.ts';
import { lowestSentence } from '../../recordings/recorded-grants.ts';
import {
  showText,
  type ShownHistory,
  type ShownLock,
  type ShownRecording,
} from '../../reports/show.ts';
import { freesItselfIn, soonMs } from '../../release/guards/owner.ts';
import { changeSentence } from '../../watch/change-words.ts';
import type { Io } from '../../../cli/io.ts';
import { writeNotes } from '../common/fitted-output.ts';
import { namedLock } from '../common/lock-name.ts';
import { lockRef, refFlags, type LockRefOptions } from '../common/lock-ref.ts';
import { perhapsMeant } from '../common/near-lock.ts';
import {
  aboutLock,
  cleanCommand,
  planReleaseCommand,
  waitCommand,
  withConvention,
} from '../common/next-command.ts';
import { paintFor, withProgress, asLines } from '../../../cli/output.ts';
import { isReplica } from '../../release/presence.ts';
import { suggest } from '../../release/suggestion.ts';
import {
  targetFlag,
  withTarget,
  type OpenedTarget,
  type TargetOptions,
} from '../../../cli/target-options.ts';
import { namedRecording, recordedSentences } from '../history/recorded.ts';
import { diagnose, diagnoseHolder, withJobNote } from '../../../locks/model/diagnosis.ts';
import { claimConvention } from '../../../locks/model/row.ts';
import { rowLines } from '../../reports/show-record.ts';
import { maskOf } from '../../../base/domain/secret-values.ts';
import { withSample } from '../../release/sampled-evidence.ts';
import { sampleFlag, type SampleOptions } from '../common/sample-option.ts';
import { offerSample } from '../common/sample.ts';
import { findRenewer } from './renewer.ts';
import { hasGrantEnded, watchLock } from './watch-lock.ts';
import { hasJobEnded } from '../../../locks/model/job.ts';
import { withJobEvidence } from '../../jobs/job-evidence.ts';
import { longerWatchMs } from '../../release/observation.ts';
import { withCurrentQueue } from '../../release/waiters.ts';
import { Sightings } from '../../sightings/sightings.ts';

export interface ShowOptions extends TargetOptions, LockRefOptions, SampleOptions {
  /** A number is in milliseconds. */
  readonly observe: number | 'auto' | 'off';
  readonly verbose?: true;
  readonly output: string;
}

const shownRecords = 5;

/**
 * Shows one lock.
 * @throws {LockChanged} `no-such-lock`
 * @throws {UsageError} `wrong-type` if the record does not match the requested convention
 */
export async function showLock(word: string, given: ShowOptions, io: Io): Promise<ExitCode> {
  const { name, options } = await namedLock(word, given, io);
  return withTarget(options, io, async (backend, { context }) => {
    const show = (how: ShowOptions): Promise<boolean> =>
      showOnce(lockRef(name, options), { backend, context }, how, io);
    const sample = (await show(options)) ? await offerSample(backend, options, io) : undefined;
    if (sample !== undefined) await show({ ...options, sample, observe: sample });
    return exitCodes.ok;
  });
}

/** @returns whether a person reads the result, and it leaves the holder's state open */
async function showOnce(
  ref: LockRef,
  { backend, context }: OpenedTarget,
  options: ShowOptions,
  io: Io,
): Promise<boolean> {
  const read = await withProgress('reading the lock', io, () => backend.inspect(ref, io.signal));
  if (read === undefined) {
    if (options.output === 'text') await printUnclaimedRow(ref, backend, io);
    throw await noSuchLock(ref, backend, io);
  }
  const readAtMs = performance.now();
  const sightings = new Sightings(io.env);
  const lock = sightings.recall(read);
  if (options.output === 'name') {
    sightings.listed(read);
    await sightings.save();
    await io.out(`${lock.ref.name}\n`);
    return false;
  }
  const { sample, waiters, job, requests } = await watchLock(backend, lock, options, io);
  const { evidence, likelyClient } = await findRenewer(
    backend,
    { ...lock, ref, waiters },
    sample,
    io.signal,
  );
  const recorded = await recordedHold(lock, { backend, context }, options, io);
  const hasChanged = hasGrantEnded(sample);
  const history = await withProgress('reading the lock history', io, () =>
    latestFences(backend, ref, io.signal, hasChanged ? undefined : read),
  );
  const links = linksOf(lock, context?.ownerLinks ?? []);
  const aged = lockNow({ ...lock, waiters }, sample, readAtMs, performance.now());
  const now = await withCurrentQueue(backend, aged, sample, io.signal);
  if (!hasChanged) sightings.noteWatch(now, sample);
  await sightings.save();
  const diagnosed = diagnoseHolder(diagnose(now), lock.evidence, sample);
  const sampled = withSample({ ...diagnosed, evidence }, requests);
  const shown = {
    lock: withJobEvidence(withJobNote(withContent(sampled), job), job),
    job,
    sample,
    history,
    recorded,
    links,
    likelyClient,
  };
  const other = context?.release === undefined ? {} : ({ passwordIsReadOnly: true } as const);
  await render(shown, backend, { ...options, ...other }, io);
  return !hasChanged && isUndecided(shown, options);
}

function isUndecided(
  { lock, sample }: Pick<ShownLock, 'lock' | 'sample'>,
  { output }: ShowOptions,
): boolean {
  return (
    output === 'text' &&
    lock.identity !== undefined &&
    judgeLiveness(lock, sample).verdict === 'undecided'
  );
}

/** An unrecognized record with a single value has it among its facts. */
function withContent(lock: LockDetail): LockDetail {
  const { value } = lock.facts;
  if (lock.recognition.convention !== unrecognized || lock.content || value === undefined)
    return lock;
  const entries = [maskOf(lock.ref.name, value) ?? value];
  return { ...lock, content: { type: 'value', entries, total: 1, convention: 'plain' } };
}

/** Fills in the context's owner links for each known holder. */
function linksOf({ holders }: LockDetail, links: readonly OwnerLink[]): readonly FilledLink[] {
  const known = valueOf(holders) ?? [];
  return known.flatMap((holder) => links.map((link) => fillOwnerLink(link, holder)));
}

async function printUnclaimedRow({ name }: LockRef, backend: Backend, io: Io): Promise<void> {
  if (!backend.hasTables) return;
  const row = await backend.inspect({ name, convention: claimConvention }, io.signal);
  if (row !== undefined) await io.out(asLines(rowLines(row, 0)));
}

async function noSuchLock(ref: LockRef, backend: Backend, io: Io): Promise<LockChanged> {
  // A replica may not have the lock yet, and one node of several may never have it.
  const { server } = await backend.probe(io.signal);
  for (const warning of serverWarnings(server)) io.err(`${warning}\n`);
  if (isReplica(server)) {
    return new LockChanged(`"${ref.name}": no such lock on the replica ${backend.display}`, {
      code: 'no-such-lock',
      hint: 'it is unknown whether the lock is held; run the command on the primary',
    });
  }
  const meant = await perhapsMeant(ref.name, backend, io.signal);
  return new LockChanged(`"${ref.name}": no such lock on ${backend.display}`, {
    code: 'no-such-lock',
    hint:
      meant ??
      'the lock may have been released or may have expired, or its format may need a convention; check the name with `fencepost ls`',
  });
}

/** Returns the recorded data on the current grant, or undefined without a recording. */
async function recordedHold(
  { ref, holders, fence }: LockDetail,
  opened: OpenedTarget,
  options: ShowOptions,
  io: Io,
): Promise<ShownRecording | undefined> {
  const recorded = await namedRecording(opened, ref, options, io.signal);
  // The backend has already warned about a recording that cannot be read.
  if (recorded === undefined || recorded instanceof Error) return undefined;
  const owners = new Set(valueOf(holders)?.map(({ owner }) => owner));
  const hold = recorded.lock.holds.findLast(
    (one) =>
      owners.has(one.owner) &&
      one.end === undefined &&
      (fence.kind !== 'token' || one.fence === fence.token),
  );
  const flags = recorded.lock.anomalies.map((one) => changeSentence({ ...one, atMs: 0 }));
  return {
    seenAt: hold?.seenAt,
    lowest: hold?.lowest && { ...hold.lowest, sentence: lowestSentence(hold.lowest) },
    flags,
    statements: recordedSentences(recorded),
  };
}

/** Returns the latest fencing tokens. An unreadable history is reported as incomplete. */
async function latestFences(
  backend: Backend,
  ref: LockRef,
  signal: AbortSignal,
  seen: LockDetail | undefined,
): Promise<ShownHistory> {
  const history = backend.history(ref, signal, seen);
  const records: FenceRecord[] = [];
  let total = 0;
  try {
    for await (const record of history.records) {
      total += 1;
      records.push(record);
      if (records.length > shownRecords) records.shift();
    }
  } catch (error) {
    if (!(error instanceof FencepostError) || signal.aborted) throw error;
    return { records, total, complete: unknown(error.message, error.remedy) };
  }
  return { records, total, complete: history.completeness() };
}

function isHolderKnown({ lock, sample, job }: Pick<ShownLock, 'lock' | 'sample' | 'job'>): boolean {
  return seemsAlive(lock, sample) || hasJobEnded(job);
}

/** Suggests waiting if a release would be refused because the lease expires soon. */
async function nextCommands(
  backend: Backend,
  seen: Pick<ShownLock, 'lock' | 'sample' | 'job'>,
  options: ShowOptions,
  signal: AbortSignal,
): Promise<
  Pick<
    ShownLock,
    | 'releaseCommand'
    | 'alternatives'
    | 'candidates'
    | 'cleanCommand'
    | 'freesItself'
    | 'refusal'
    | 'dataLoss'
  >
> {
  const { lock, sample } = seen;
  const isRenewing = sample?.outcome === 'renewed';
  const { release, clean, refusal, dataLoss } = await suggest(backend, lock, signal, isRenewing);
  const leftMs = freesItselfIn({ detail: lock, sample, soonMs });
  const command = waitCommand(lock, options);
  return {
    releaseCommand: release && planReleaseCommand(release, options, isHolderKnown(seen)),
    alternatives: release?.alternatives?.map((edit) => ({
      purpose: edit.purpose,
      command: planReleaseCommand({ ...release, edit }, options, isHolderKnown(seen)),
    })),
    candidates: release?.candidates,
    cleanCommand: clean && cleanCommand(lock, withConvention(options, clean)),
    refusal: refusal && [refusal.text, refusal.remedy ?? []].flat().join('; '),
    dataLoss: dataLoss?.text,
    freesItself:
      leftMs === undefined || lock.identity === undefined ? undefined : { leftMs, command },
  };
}

/** The command that reads an unrecognized record as a lock. */
function selectCommand({ ref, content }: LockDetail, options: ShowOptions): string {
  const convention = content?.convention;
  const needsHolder = ref.holder === undefined && (content?.total ?? 0) > 1;
  return aboutLock('show', ref.name, [
    ...targetFlag(options),
    ...refFlags({ ...options, ...(convention !== undefined && { convention }) }, ref),
    ...sampleFlag(options),
    ...(needsHolder ? ['--holder MEMBER'] : []),
  ]);
}

async function render(
  seen: Pick<
    ShownLock,
    'lock' | 'sample' | 'history' | 'recorded' | 'links' | 'likelyClient' | 'job'
  >,
  backend: Backend,
  options: ShowOptions,
  io: Io,
): Promise<void> {
  const { lock, sample, history } = seen;
  const liveness = lock.identity === undefined ? undefined : judgeLiveness(lock, sample);
  if (options.output === 'text') {
    const shown = {
      ...seen,
      liveness,
      verbose: options.verbose === true,
      selectCommand: selectCommand(lock, options),
      longerWatchMs: options.observe === 'auto' ? longerWatchMs(lock, sample) : undefined,
      ...(await nextCommands(backend, seen, options, io.signal)),
    };
    const lines = showText(shown, await paintFor(io), io.columns);
    await io.out(asLines(lines));
    const isNoLock = isOtherRecord(lock);
    const meant = isNoLock ? await perhapsMeant(lock.ref.name, backend, io.signal) : undefined;
    if (meant !== undefined) writeNotes([meant], io);
    return;
  }
  const grants = {
    complete: history.complete,
    total: history.total,
    records: history.records.map(fenceRecordJson),
  };
  const detail = detailJson(
    { ...lock, likelyClient: seen.likelyClient, job: seen.job },
    backend.display,
    liveness,
    sample,
    grants,
  );
  const links = seen.links.length === 0 ? undefined : seen.links;
  const document = {
    ...detail,

    links,
    recording: seen.recorded,
  };
  const form = options.output === 'json' ? toJsonText : toJsonLine;
  await io.out(`${form(document)}\n`);
}
