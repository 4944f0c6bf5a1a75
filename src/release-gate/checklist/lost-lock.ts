/** Some checks ask whether a lock can be lost. That is no risk to code whose tests have lost the lock. */
import type { Circumstance } from '../../chaos/fault-table/traits.ts';
import type { Checklist } from '../model/checklist.ts';
import { caseEvidence } from './case-evidence.ts';
import { bySubject, shows } from './circumstances.ts';
import type { ServiceEvidence } from './evidence.ts';
import { trackResult } from './track-result.ts';
import { gatedTracks } from './tracks.ts';

interface Loss {
  readonly checks: readonly string[];
  readonly shownBy: Circumstance;
  readonly event: string;
}

const losses: readonly Loss[] = [
  { checks: ['X01', 'E16', 'R17'], shownBy: 'resumption', event: 'a write after a lost lease' },
  { checks: ['R10', 'R11', 'S03'], shownBy: 'failover', event: 'a lock that the servers lose' },
];

/**
 * The checks whose question the tests decide, each with the evidence. A violation in those tests is reported by
 * itself, and needs no second waiver here.
 */
export function checksLeftToTests(
  { points }: Checklist,
  evidence: ServiceEvidence,
): ReadonlyMap<string, string> {
  const given = points.get('fault-tests');
  const isAsked = evidence.audits
    .flatMap(({ checks }) => checks)
    .some(({ id, state }) => state !== 'pass' && losses.some(({ checks }) => checks.includes(id)));
  if (given === undefined || !isAsked) return new Map();
  // Such a result keeps the checklist from passing by itself.
  const isDue = caseEvidence('fault-tests', given, evidence).sources.some(
    ({ state, need }) => need !== undefined || state === 'contradicted',
  );
  const own = gatedTracks(evidence, given.maxAgeMs)
    .filter(({ code, isSample }) => code !== 'example' && isSample !== true)
    .map((track) => ({ track, result: trackResult(track) }));
  const isShown = (circumstance: Circumstance): boolean =>
    bySubject(own).every((group) =>
      group.some(
        ({ track, result }) =>
          ['ok', 'tolerated'].includes(result.state) && shows(track, circumstance),
      ),
    );
  return new Map(
    losses.flatMap(({ checks, shownBy, event }) => {
      if (!isDue && !isShown(shownBy)) return [];
      const text = `your invariants ${isDue ? 'are to be' : 'were'} tested with ${event}`;
      return checks.map((id) => [id, text] as const);
    }),
  );
}
