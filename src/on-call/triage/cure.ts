/** Chooses the command that `ls --stuck` suggests for a lock. */
import { expectedError } from '../../base/domain/errors.ts';
import { causeOf, withNotes, type StuckCause } from '../../locks/model/diagnosis.ts';
import { mayBeData, type LockRef } from '../../locks/model/lock.ts';
import type { Backend } from '../../locks/backend.ts';
import { alternativeWords } from '../release/edit-flags.ts';
import { suggest, type SuggestedRelease, type Suggestion } from '../release/suggestion.ts';
import { recordReread, recordRise, type Subject } from './observe.ts';

export interface Cure extends Partial<SuggestedRelease> {
  readonly action: StuckCause['action'];
  readonly ref: LockRef;
  /** Replaces the usual advice for the cause. */
  readonly advice?: string;
}

/** A listing lacks the evidence about the holder, on which the plan of a release depends. */
export async function withDetail(
  subject: Subject,
  backend: Backend,
  signal: AbortSignal,
): Promise<Subject> {
  const { lock } = subject;
  if (subject.detail !== undefined) return subject;
  const sentAtMs = performance.now();
  const detail = await backend.inspect(lock.ref, signal).catch(expectedError);
  if (detail instanceof Error) return subject;
  const risen = { ...subject };
  if (recordRise(risen, detail)) return risen;
  const isSameGrant =
    lock.identity === undefined || lock.identity.expect === detail?.identity?.expect;
  if (detail === undefined || !isSameGrant) return { ...subject, hasMoved: true };
  const detailed = { ...subject, detail };
  recordReread(detailed, detail, sentAtMs);
  return detailed;
}

/** Falls back to `show` if the usual fix would be refused, or if the record may not be a lock. */
export async function cureOf(
  subject: Subject,
  backend: Backend,
  signal: AbortSignal,
): Promise<Cure> {
  const { lock, detail } = subject;
  const { action } = causeOf(lock);
  const known =
    detail === undefined
      ? lock
      : withNotes({ ...detail, ...lock, identity: detail.identity }, detail.notes);
  const suggestion = await suggest(backend, known, signal);
  if (action === 'release' || lock.blockedBy !== undefined) return releaseCure(subject, suggestion);
  const { clean } = suggestion;
  if (action === 'clean' && detail?.leftovers && clean && clean.convention === undefined)
    return { action, ref: clean, expect: detail.leftovers.identity.expect };
  return { action: 'show', ref: lock.ref };
}

function releaseCure({ lock, sample }: Subject, { release, dataLoss, working }: Suggestion): Cure {
  const show = { action: 'show', ref: lock.ref } as const;
  if (release === undefined) return show;
  const objection =
    (dataLoss ?? working)?.text ??
    (sample?.outcome === 'renewed' ? 'its lease is being renewed' : undefined);
  if (objection !== undefined)
    return { ...show, advice: `A release of ${release.ref.name} would be refused: ${objection}` };
  const choices = [alternativeWords(release.alternatives), ...(release.candidates ?? [])];
  const doubt = mayBeData(lock) && {
    advice: `Such a record may be application data. If it is a lock whose holder has stopped, release it${choices.join('; ')}.`,
  };
  return release.ref.convention === undefined
    ? { action: 'release', ...release, ...doubt }
    : { ...show, ...doubt };
}

/** Without proof, the next step is to check the holder. A cleanup removes only expired entries. */
export function withoutRelease(cure: Cure, { lock }: Subject): Cure {
  return cure.action === 'release' ? { action: 'show', ref: lock.ref } : cure;
}
