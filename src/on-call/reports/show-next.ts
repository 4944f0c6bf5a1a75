/** The end of `show`: what to do next. */
import { formatDuration } from '../../base/domain/duration.ts';
import { selfWaitNote } from '../../locks/model/diagnosis.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import {
  isExtendedAnonymously,
  waiterMayRenew,
  type Liveness,
} from '../../locks/model/liveness.ts';
import { mayBeData, repairNoteOf, unrecognized, type LockDetail } from '../../locks/model/lock.ts';
import { hang } from '../../base/platform/terminal/width.ts';
import { isClearlyWanted } from './stuck.ts';

export interface NextSteps {
  readonly lock: LockDetail;
  readonly sample: RenewalSample | undefined;
  readonly liveness: Liveness | undefined;
  /** Reads an unrecognized record as a lock. */
  readonly selectCommand: string;
  readonly releaseCommand: string | undefined;
  readonly alternatives?: readonly Record<'purpose' | 'command', string>[] | undefined;
  readonly candidates?: readonly string[] | undefined;
  /** Why the holder cannot be released. */
  readonly refusal?: string | undefined;
  /** Why the guard `no-data-loss` would refuse `releaseCommand`. */
  readonly dataLoss?: string | undefined;
  /**
   * Set if the lock expires so soon that waiting is better than a release. `command` waits for it.
   */
  readonly freesItself: { readonly leftMs: number; readonly command: string } | undefined;
  /** Set if the observation was too short for a renewal that is due soon: the period that would include it. */
  readonly longerWatchMs?: number | undefined;
  /** The command that removes leftover entries, if there are any. */
  readonly cleanCommand: string | undefined;
}

function whyNoRelease({ holders }: LockDetail, refusal: string | undefined): readonly string[] {
  if (refusal !== undefined) return [`a release is refused: ${refusal}`];
  const several = holders.kind === 'known' && holders.value.length > 1;
  return several ? ['to release one of the owners, run this command with --holder OWNER'] : [];
}

function evidenceAdvice({ lock, sample, longerWatchMs }: NextSteps): readonly string[] {
  const remedies = lock.evidence.flatMap(({ finding }) =>
    finding.kind === 'known' ? [] : (finding.remedy ?? []),
  );
  if (lock.requests === undefined && (isExtendedAnonymously(lock, sample) || waiterMayRenew(lock)))
    remedies.push('add --sample 5s, which shows whether the holder or a waiter extends the lease');
  if (longerWatchMs !== undefined)
    remedies.push(`a renewal may be due soon; add --observe ${Math.ceil(longerWatchMs / 1000)}s`);
  return [...new Set(remedies)];
}

export function nextLines(shown: NextSteps, columns: number | undefined): readonly string[] {
  const { lock, liveness, releaseCommand, freesItself, cleanCommand, refusal, dataLoss } = shown;
  const evidence = evidenceAdvice(shown).map((remedy) => `for stronger evidence: ${remedy}`);
  const clean = cleanCommand === undefined ? [] : [`  ${cleanCommand}`];
  if (lock.recognition.convention === unrecognized) return unrecognizedLines(shown, columns);
  const where = lock.server.replicaOf;
  if (where !== undefined && lock.state !== 'free')
    return [`Next: release the lock on the primary, ${where.primary}`];
  const repair = repairNoteOf(lock)?.repair;
  if (repair !== undefined)
    return [...introduced([`${repair.how}:`], columns), `  ${repair.command}`];
  if (releaseCommand === undefined) {
    evidence.push(...whyNoRelease(lock, refusal));
    const next =
      cleanCommand === undefined
        ? evidence
        : [...evidence, 'preview the cleanup of the leftover entries (dry run):'];
    return [...introduced(next, columns), ...clean];
  }
  const orClean = clean.length === 0 ? [] : ['or remove the entries of dead waiters:', ...clean];
  if (freesItself !== undefined) {
    const left = formatDuration(freesItself.leftMs);
    const wait = `the lock expires in ${left} unless it is renewed; to wait for the expiry:`;
    return [...introduced([wait], columns), `  ${freesItself.command}`, ...orClean];
  }
  return [
    ...introduced([...evidence, ...dataLossLines(dataLoss), ...planning(lock, liveness)], columns),
    `  ${releaseCommand}`,
    ...alternativeLines(shown, columns),
    ...orClean,
  ];
}

function alternativeLines(
  { alternatives = [], candidates = [] }: NextSteps,
  columns: number | undefined,
): readonly string[] {
  return [
    ...alternatives.flatMap(({ purpose, command }) => [`or ${purpose}:`, `  ${command}`]),
    ...candidates.flatMap((line) => hang(line, 2, columns)),
  ];
}

function dataLossLines(dataLoss: string | undefined): readonly string[] {
  return dataLoss === undefined
    ? []
    : [`the release requires an override of no-data-loss: ${dataLoss}`];
}

function unrecognizedLines(
  { lock, selectCommand }: NextSteps,
  columns: number | undefined,
): readonly string[] {
  const advice = 'if this record is a lock, describe it in a conventions file';
  return lock.content?.convention === undefined
    ? introduced([`${advice}, or add --convention ID (see \`fencepost conventions\`)`], columns)
    : [...introduced([`${advice}, or run:`], columns), `  ${selectCommand}`];
}

function planning(lock: LockDetail, liveness: Liveness | undefined): readonly string[] {
  if (lock.blockedBy !== undefined)
    return ['the holder waits behind another session; preview ending that session (dry run):'];
  if (lock.notes.some(({ code }) => code === 'wait-cycle'))
    return ['the clients seem to wait for each other: stop one, or preview the release (dry run):'];
  if (selfWaitNote(lock) !== undefined)
    return [
      'the holder waits behind itself: unless that is another thread, waiting will not help',
      'restart its process, or preview the release (dry run):',
    ];
  return holderAdvice(lock, liveness);
}

/** If the holder is alive, the lock may not be stuck, so advise waiting before a release. */
function holderAdvice(lock: LockDetail, liveness: Liveness | undefined): readonly string[] {
  const lives = liveness?.verdict === 'alive' || liveness?.verdict === 'likely-alive';
  // Every string fits the plain convention, so selecting it confirms nothing.
  const isAnyString = lock.recognition.forced && lock.recognition.convention === 'plain';
  if (!lives && (mayBeData(lock) || isAnyString) && !isClearlyWanted(lock)) {
    return ['this record may be application data; if it is a lock, preview its release (dry run):'];
  }
  return lives
    ? [waitAdvice(lock), 'a release would let two clients work at once; to preview it (dry run):']
    : ['preview the release (dry run):'];
}

/** A session, such as one in a pool, can outlive the work that took the lock. */
function waitAdvice({ lease }: LockDetail): string {
  return lease.kind === 'session'
    ? 'the session is alive: check its client; waiting never frees a leaked lock'
    : 'the holder appears to be alive: wait for it, or stop it';
}

export function introduced(
  lines: readonly string[],
  columns: number | undefined,
): readonly string[] {
  return lines.flatMap((line, at) => hang(`${at === 0 ? 'Next: ' : '      '}${line}`, 6, columns));
}
